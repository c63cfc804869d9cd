import ArgumentParser
import HoldfastAgents
import HoldfastDocuments

/// `holdfast agent erase`
struct AgentErase: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "erase", abstract: "Delete all runs, conversations, jobs and facts of a customer or a thread.",
        discussion: """
            Active runs are cancelled first, and undo their steps, which may refund an order. A thread of LangGraph \
            is found by its thread_id, and loses its checkpoints too. It is safe to repeat the command. An erasure \
            is final, so try it with --dry-run first.

            A run with unfinished work is kept. So is an active run that has yet to make an approved call, or to \
            carry out what another run has committed, such as a payout. All else is erased.

            Exit status: 0 all is erased, 1 some runs are kept, 75 some runs have not ended yet.

            Examples:
              holdfast agent erase --context customer=ann --dry-run
              holdfast agent erase --context customer=ann
              holdfast agent erase --thread support-4711
              holdfast agent erase --context customer=ann --memory customers/ann
            """)

    @Option(help: ArgumentHelp("Erase the runs with this value in their context.", valueName: "name=value"))
    var context: String?

    @Option(help: ArgumentHelp("Erase the runs of this thread.", valueName: "name"))
    var thread: String?

    @Option(
        help: ArgumentHelp(
            "Also delete all facts of this namespace, whoever wrote them. Repeatable.", valueName: "name"))
    var memory: [String] = []

    @Option(help: ArgumentHelp("How long to wait for the end of active runs.", valueName: "time"))
    var patience: SpanArgument = SpanArgument(.seconds(30))

    @Flag(help: "Only count the runs, and name those that would be cancelled, with their undos.")
    var dryRun: Bool = false

    @Flag(help: "Also cancel and erase the runs that would be kept. Their work is then listed nowhere.")
    var force = false

    @OptionGroup var library: LibraryOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws { _ = try owner() }

    private func owner() throws -> RunOwner {
        switch (try ContextOptions.pairs(context.map { [$0] } ?? [], of: "--context").first, thread) {
        case (let pair?, nil) where !pair.value.isEmpty: return .context(name: pair.key, value: pair.value)
        case (nil, let thread?) where !thread.isEmpty: return .thread(thread)
        default: throw ValidationError("Give either --context NAME=VALUE or --thread NAME.")
        }
    }

    func run() async throws {
        let erasure: Erasure = try await connection.withAgentRuns { runs in
            if dryRun { return try await runs.previewErasure(of: try owner(), force: force) }
            return try await runs.erase(
                try owner(), libraries: [library.open().factDirectory], namespaces: memory, force: force,
                patience: patience.duration, by: ConnectionOptions.person)
        }
        for (run, steps) in erasure.cancelled.sorted(by: { $0.key < $1.key }) {
            let undos: String =
                steps.isEmpty || erasure.kept?[run] != nil ? "" : ", which undoes \(steps.joined(separator: ", "))"
            try output.remark("\(dryRun ? "would cancel" : "cancelled") \(run)\(undos)")
        }
        for (run, debts) in (erasure.kept ?? [:]).sorted(by: { $0.key < $1.key }) {
            try output.remark("\(dryRun ? "would keep" : "kept") \(run): \(debts.joined(separator: "; "))")
        }
        if dryRun { return try output.done("would erase: runs \(erasure.runs)", erasure) }
        let counts: String =
            "runs \(erasure.runs), threads \(erasure.threads), jobs \(erasure.jobs), schedules \(erasure.schedules), "
            + "facts \(erasure.facts)"
        let nothing: String = "nothing was erased, because nothing matches: 'holdfast agent list' shows the runs"
        var empty = Erasure()
        empty.unrewritten = erasure.unrewritten
        try output.done(erasure == empty ? nothing : "erased: \(counts)", erasure)
        for (server, reason) in erasure.unrewritten.sorted(by: <) {
            try Output.error.line(
                ("holdfast: the append-only file of \(server) may still have the data (\(reason)): "
                    + "let its administrator run BGREWRITEAOF").visible)
        }
        for directory in erasure.missingLibraries {
            try Output.error.line(
                "holdfast: workers have old facts in \(directory): repeat this on their machine".visible)
        }
        if let complaint = erasure.complaint { throw CommandFailure("\(complaint) with --force") }
        guard let first = erasure.active.first else { return }
        throw CommandFailure(
            "\(erasure.active.count) runs, such as \(first), have not ended: start a worker, then erase again",
            code: .notAcquired)
    }
}
