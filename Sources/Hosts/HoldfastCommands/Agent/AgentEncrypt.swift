import ArgumentParser
import HoldfastAgents
import HoldfastCrypto
import HoldfastDocuments
import HoldfastRuntime
import HoldfastTerminal

/// `holdfast agent encrypt`
struct AgentEncrypt: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "encrypt", abstract: "Rewrite stored data under the newest key, and say which keys are needed.",
        discussion: """
            With keys in HOLDFAST_ENCRYPTION_KEYS, Holdfast encrypts the runs, threads, checkpoints and facts that it \
            writes. This command also encrypts those that are in clear or under an earlier key, in the store and in \
            its archive. Work can go on meanwhile, and you can interrupt and repeat the command.

            A key that you append is used only after this command, so give it to all processes first. Remove a key \
            only after the command has said that it is not needed. Backups still need the keys of their time.

            Exit status: 0 all data are under the newest key, or --dry-run has counted them; 1 some are not.

            Examples:
              openssl rand -hex 32 >> /etc/holdfast/keys
              holdfast agent encrypt --encryption-keys /etc/holdfast/keys
              holdfast agent encrypt --dry-run --json
            """)

    /// An item that moves between the store and the archive can escape one pass.
    private static let mostPasses: Int = 5

    @Flag(help: "Only count the values of each key.")
    var dryRun: Bool = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        struct Key: Encodable {
            let id: String
            /// Its place among the keys of this process, from 1. Missing if it is not among them.
            let position: Int?
            let values: Int
            let needed: Bool
        }

        let keys: [Key]
        let clearValues: Int
        let rewrittenValues: Int
        /// Those whose key is missing, or that were changed.
        let unreadableValues: Int
    }

    func run() async throws {
        let (report, newest): (Report, String?) = try await connection.withAgentRuns { try await rewrite($0) }
        if output.json { try Output.standard.json(report) } else { try show(report, newest: newest) }
        let left: Int = report.keys.filter { $0.id != newest }.reduce(report.clearValues) { $0 + $1.values }
        guard left > 0, !dryRun else { return }
        throw CommandFailure(
            report.unreadableValues > 0
                ? "\(report.unreadableValues.counted("value")) cannot be decrypted: add the missing keys, or delete "
                    + "the runs whose data were changed"
                : "a process still writes with an earlier key: give it the newest one, and repeat this command")
    }

    private func rewrite(_ runs: AgentRuns) async throws -> (Report, newest: String?) {
        let cipher: StoreCipher = try await runs.store.first.cipher.withLocalKey()
        guard try dryRun || cipher.sealer().ring != nil else {
            throw CommandFailure("there are no keys: give --encryption-keys or \(KeySource.variable)", code: .usage)
        }
        let sealer: Sealer = dryRun ? try cipher.sealer() : try await cipher.recordKeys(replacing: true)
        var counts: Resealer.Counts?
        var rewritten: Int = 0
        for pass in 1...Self.mostPasses where counts?.rewritten != 0 {
            let resealer = Resealer(cipher, sealer, onlyCounts: dryRun || pass == Self.mostPasses) { [output] in
                try? output.remark("pass \(pass): \($0) values so far")
            }
            try await runs.reseal(with: resealer)
            try await runs.resealFacts(with: resealer)
            counts = resealer.counts
            rewritten += resealer.counts.rewritten
        }
        let found: [String: Int] = counts?.found ?? [:]
        let own: [String] = sealer.ring?.ids ?? []
        // A writer must have the key that the store has recorded last.
        let current: Set<String> = Set(own.suffix(1) + (try await cipher.recordedKeyIDs()).suffix(1))
        let others: [String] = current.union(found.keys).subtracting(own + [""]).sorted()
        let keys: [Report.Key] = (own + others).map { id in
            Report.Key(
                id: id, position: own.firstIndex(of: id).map { $0 + 1 }, values: found[id] ?? 0,
                needed: found[id] != nil || current.contains(id))
        }
        let report: Report = Report(
            keys: keys, clearValues: found[""] ?? 0, rewrittenValues: rewritten,
            unreadableValues: counts?.unreadable ?? 0)
        return (report, own.last)
    }

    private func show(_ report: Report, newest: String?) throws {
        if !dryRun { try output.remark("rewrote \(report.rewrittenValues.counted("value"))") }
        var table: Table = Table(["KEY", "ID", "VALUES", "STATE"])
        for key in report.keys {
            let state: String = key.id == newest ? "writes" : key.needed ? "still needed" : "not needed"
            table.add(["\(key.position.map { "\($0)" } ?? "missing")", "\(key.id)", "\(key.values)", "\(state)"])
        }
        if report.clearValues > 0 { table.add(["none", "", "\(report.clearValues)", "in clear"]) }
        for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
    }
}
