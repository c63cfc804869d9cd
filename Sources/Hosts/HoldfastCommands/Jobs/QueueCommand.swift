import ArgumentParser
import HoldfastAgents
import HoldfastConnection
import HoldfastJobs
import HoldfastRuntime

struct QueueCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "queue", abstract: "List, pause, resume and empty queues.",
        discussion: """
            Examples:
              holdfast queue list
              holdfast queue pause reports --for 10m
            """,
        subcommands: [QueueList.self, QueuePause.self, QueueResume.self, QueueEmpty.self])
}

struct QueueList: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Print the names of the queues, one per line.",
        discussion: """
            For job counts and workers use 'holdfast info'.

            Examples:
              holdfast queue list
              holdfast queue list --json
            """)

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var name: String
        var queued: Int
        var failed: Int
        var paused: Bool
    }

    func run() async throws {
        guard output.json else {
            let names = try await connection.withJobsClient {
                try await JobsOverview.queueNames($0, keys: .configured())
            }
            return try names.forEach { try Output.standard.line($0.visible) }
        }
        let queues = try await connection.withJobsClient { try await JobsOverview.read($0, keys: .configured()).queues }
        try Output.standard.json(
            queues.map {
                Report(name: $0.name, queued: $0.counts.queued, failed: $0.counts.failed, paused: $0.isPaused)
            })
    }
}

/// Some queues, or the whole store.
private struct QueueTargets: ParsableArguments {
    @Argument(help: "The queues' names.", completion: .queues)
    var queues: [String] = []

    @Flag(help: "The whole store, as with 'rq suspend' and 'rq resume'. This includes Python's workers.")
    var all = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if queues.isEmpty != all { throw ValidationError("Give either the names of queues or --all.") }
    }

    func names() throws -> [QueueName] { try queues.map { try QueueName($0) } }
}

struct QueuePause: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Stop workers from taking new jobs. Running jobs continue.",
        discussion: """
            Python's workers ignore the pause of a single queue. They respect only --all, which is 'rq suspend'. To \
            stop an agent, use 'holdfast effects hold'.

            Examples:
              holdfast queue pause reports
              holdfast queue pause --all --for 10m
            """)

    @OptionGroup fileprivate var targets: QueueTargets

    @Option(name: .customLong("for"), help: ArgumentHelp("Resume automatically after this time.", valueName: "time"))
    var span: SpanArgument?

    func run() async throws {
        let names = try targets.names()
        try await targets.connection.withJobsClient { client in
            let administration = try JobAdministration(client, keys: .configured())
            if targets.all { try await administration.suspend(for: span?.duration) }
            for name in names { try await administration.pause(name, for: span?.duration) }
            let known: [String] = names.isEmpty ? [] : try await JobsOverview.queueNames(client, keys: .configured())
            for name in names.map(\.text) where !known.contains(name) {
                let isAgent: Bool = try await AgentRuns(client, keys: .configured()).effects.knows(agent: name)
                let advice: String =
                    isAgent ? ": to stop that agent, use 'holdfast effects hold --agent \(name.shellWord)'" : ""
                try Output.error.line("holdfast: no queue \(name) has had a job, so nothing stops now\(advice)".visible)
            }
        }
        let which: String = targets.all ? "--all" : names.map(\.text.shellWord).joined(separator: " ")
        let until = span.map { " for \($0.duration.brief)" } ?? " until 'holdfast queue resume \(which)'"
        try targets.output.done("paused\(until)", ["paused": true])
    }
}

struct QueueResume: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Let workers take jobs again.",
        discussion: """
            --all ends 'queue pause --all' and 'rq suspend'. Queues that were paused by name stay paused.

            Examples:
              holdfast queue resume reports
              holdfast queue resume --all
            """)

    @OptionGroup fileprivate var targets: QueueTargets

    func run() async throws {
        let names = try targets.names()
        let wasPaused = try await targets.connection.withJobsClient { client in
            let administration = try JobAdministration(client, keys: .configured())
            var wasPaused = targets.all ? try await administration.resume() : false
            for name in names { if try await administration.resume(name) { wasPaused = true } }
            return wasPaused
        }
        try targets.output.done(wasPaused ? "resumed" : "nothing was paused", ["resumed": wasPaused])
    }
}

struct QueueEmpty: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "empty", abstract: "Delete the jobs that wait in a queue, and print how many.",
        discussion: """
            Running, scheduled, failed and finished jobs are kept, and so are jobs that wait for a limit or a job.

            Examples:
              holdfast queue empty reports
            """)

    @Argument(help: "The queue's name.", completion: .queues)
    var queue: String

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var queue: String
        var deleted: Int
    }

    func run() async throws {
        let name = try QueueName(queue)
        let deleted = try await connection.withJobsClient {
            try await JobAdministration($0, keys: .configured()).empty(name)
        }
        if output.json { return try Output.standard.json(Report(queue: name.text, deleted: deleted)) }
        try Output.standard.line("\(deleted)")
    }
}
