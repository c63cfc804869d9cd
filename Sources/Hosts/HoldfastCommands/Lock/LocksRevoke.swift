import ArgumentParser
import HoldfastConnection
import HoldfastGateway
import HoldfastLocks
import HoldfastRuntime

struct LocksRevoke: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "revoke", abstract: "Take a lock away from a holder that hangs but still renews it.",
        discussion: """
            Shows who holds the lock, and asks for confirmation. The holder's next renewal then fails. Nobody else \
            gets the lock before the holder's present lease has ended. A client that has taken the lock since it was \
            shown is not affected. Each revocation gives a line in the audit log.

            Exit status: 1 if there is no such holder or you did not confirm, 2 if there is neither a terminal nor \
            --yes, 69 if fewer than a majority of the nodes answered; you can then repeat the command.

            Examples:
              holdfast locks revoke nightly-report
              holdfast locks revoke catalogue --owner web-3:4711 --yes --json
            """)

    @Argument(help: "The lock's name, as 'holdfast locks' lists it. That of a semaphore stands for all of its slots.")
    var name: String

    @Option(help: "Only this holder, as 'holdfast locks' shows it, with or without --json. Default: all holders.")
    var owner: String?

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes: Bool = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var name: String
        var revoked: [LocksList.Report.Lock]
        /// Nil while a holder may go on renewing the lock.
        var freeInSeconds: Double?
    }

    func run() async throws {
        let name = try LockName(name)
        let locks = try await connection.openLocks(connection.lockConfiguration(), transport: connection.transport)
        try await withCleanUp({ await locks.close() }) { try await revoke(name, at: locks) }
    }

    private func revoke(_ name: LockName, at locks: LockCluster) async throws {
        var held = await locks.holders(of: name, withWaiters: false)
        if held.sawMajority, held.locks.isEmpty { held = await locks.holders(ofSlotsOf: name) }
        guard held.sawMajority else {
            throw CommandFailure("no majority of the lock nodes answers: see 'holdfast locks'", code: .unavailable)
        }
        var chosen = held
        if let owner { chosen.locks.removeAll { $0.owner != owner && $0.shownOwner != owner } }
        let missing = "\(owner.map { "\($0) does not hold" } ?? "nobody holds") \(name): see 'holdfast locks'".visible
        guard !chosen.locks.isEmpty else { throw CommandFailure(missing) }
        let screen: Output = yes ? .standard : .error
        if !yes || !output.json && !output.quiet {
            for line in LocksList.holders(chosen, Palette(for: screen)) { try screen.line(line) }
        }
        if !yes { try Confirmation.require("Each of these holders will lose the lock, which stops its work.") }
        var revoked: [HeldLock] = []
        for hold in chosen.locks {
            // After an unconfirmed attempt, a holder is listed twice: revoked on some nodes, and not on others.
            guard let result = try await locks.revokeAndAudit(hold) else { continue }
            if !revoked.contains(where: { $0.owner == result.owner }) { revoked.append(result) }
        }
        guard !revoked.isEmpty else {
            throw CommandFailure("that holder no longer has the lock, so nothing was revoked: see 'holdfast locks'")
        }
        // Readers that were not chosen, or have come since, keep the lock.
        let others = await locks.holders(of: name, withWaiters: false).locks.filter { $0.isHeld && $0.mode == .shared }
        let ends = (revoked + others).compactMap { $0.isRevoked ? $0.remaining : nil }
        let freeIn = ends.count == revoked.count + others.count ? ends.max() : nil
        let outlook = freeIn.map { "It is free in \($0.milliseconds) ms." } ?? "It stays held: see 'holdfast locks'."
        try output.done(
            "Revoked \(name) from \(revoked.map(\.shownOwner).joined(separator: ", ")). \(outlook)",
            Report(name: name.text, revoked: revoked.map { .init($0, held.nodes) }, freeInSeconds: freeIn?.seconds))
    }
}
