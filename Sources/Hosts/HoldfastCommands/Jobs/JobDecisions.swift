import ArgumentParser
import HoldfastConnection
import HoldfastJobs

/// Several jobs, each dealt with by itself; the first that cannot be ends the command.
private struct Targets: ParsableArguments {
    @Argument(help: "The jobs' ids. \(GivenList.help)")
    var ids: [String]

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var id: String
        var done: String
        /// Jobs that waited for it: enqueued now, and still waiting.
        var dependents: JobAdministration.Dependents?
    }

    /// - Parameter done: The past participle for the line that is printed.
    func each(
        _ done: String, _ body: (JobAdministration, JobID) async throws -> JobAdministration.Dependents?
    ) async throws {
        try await each { (done, try await body($0, $1)) }
    }

    func each(_ body: (JobAdministration, JobID) async throws -> (String, JobAdministration.Dependents?)) async throws {
        let ids = try GivenList.words(ids).map { try JobID(existing: $0) }
        try await connection.withJobsClient { client in
            for (index, id) in ids.enumerated() {
                let (done, dependents): (String, JobAdministration.Dependents?)
                do { (done, dependents) = try await body(JobAdministration(client, keys: .configured()), id) } catch {
                    guard let error = error as? JobsError else { throw error }
                    throw CommandFailure(error, before: ids[(index + 1)...])
                }
                if output.json {
                    try Output.standard.jsonLine(Report(id: id.text, done: done, dependents: dependents))
                } else if !output.quiet {
                    try Output.standard.line("\(id.text.visible) \(done)\(Self.text(dependents))")
                }
            }
        }
    }

    private static func text(_ dependents: JobAdministration.Dependents?) -> String {
        guard let dependents else { return "" }
        let enqueued = dependents.enqueued > 0 ? "; enqueued \(dependents.enqueued.counted("dependent job"))" : ""
        let waiting = dependents.waiting > 0 ? "; \(dependents.waiting.counted("dependent job")) still deferred" : ""
        return enqueued + waiting
    }
}

struct JobCancel: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel", abstract: "Cancel jobs that have not started. Their records are kept.",
        discussion: """
            To end a running job, use 'holdfast job stop'. Jobs that depend on a canceled job stay deferred, as in RQ, \
            unless you give --enqueue-dependents.

            Examples:
              holdfast job cancel report-2026
              holdfast job cancel import-1 import-2 --enqueue-dependents
              holdfast job cancel @ids.txt
            """)

    @OptionGroup fileprivate var targets: Targets

    @Flag(help: "Let dependent jobs continue as if the job had finished.")
    var enqueueDependents = false

    func run() async throws {
        try await targets.each("canceled") { try await $0.cancel($1, enqueueDependents: enqueueDependents) }
    }
}

struct JobStop: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stop running jobs for good, even if they have retries left.",
        discussion: """
            If a Holdfast worker runs the job, the stop is recorded immediately, as in RQ: the job gets the status \
            'stopped' and is listed with the failed jobs, and later results of the job are refused. The worker then \
            cancels the handler or ends the program, at the latest when it next renews the job's lease. A Python \
            worker is asked to stop the job. If it does not listen, the exit status is 1.

            Examples:
              holdfast job stop report-2026
            """)

    @OptionGroup fileprivate var targets: Targets

    func run() async throws {
        try await targets.each { (try await $0.stop($1).allSatisfy(\.isRecorded) ? "stopped" : "asked to stop", nil) }
    }
}

struct JobRequeue: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "requeue", abstract: "Requeue failed or stopped jobs.",
        discussion: """
            As in RQ, retries that were used stay used. To requeue all failed jobs of a queue, use 'holdfast failed \
            requeue'. On a Redis Cluster this also puts back a job that says 'queued' and is in no queue.

            Examples:
              holdfast job requeue report-2026 --at-front
            """)

    @OptionGroup fileprivate var targets: Targets

    @Flag(help: "Put the jobs at the front of the queue.")
    var atFront = false

    func run() async throws {
        try await targets.each("requeued") {
            try await $0.requeue($1, atFront: atFront)
            return nil
        }
    }
}

struct JobDelete: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete jobs with their results, and remove them from every list.",
        discussion: """
            Jobs that wait for a deleted job do not run, unless it has finished or you give --enqueue-dependents.

            Examples:
              holdfast job delete report-2026
              holdfast job delete report-2026 --running
            """)

    @OptionGroup fileprivate var targets: Targets

    @Flag(help: "Also delete running jobs. Their workers then discard the result.")
    var running = false

    @Flag(help: "Let dependent jobs continue as if the job had finished.")
    var enqueueDependents = false

    func run() async throws {
        try await targets.each("deleted") {
            try await $0.delete($1, evenIfRunning: running, enqueueDependents: enqueueDependents)
        }
    }
}

extension CommandFailure {
    /// The failure of one job among several. It says where to go on.
    init(_ error: JobsError, before rest: ArraySlice<JobID>) {
        let untried: String = rest.first.map { "\nNot tried: \(rest.count.counted("job")), from \($0) on." } ?? ""
        self.init(error.description + untried, code: error.exitCode)
    }
}
