import ArgumentParser
import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime

/// How a job is enqueued, on the command line.
struct EnqueueOptions: ParsableArguments {
    @Option(help: "The job's id. Refused if a job has it, or has had it within a day. Default: a random id.")
    var id: String?

    @Flag(help: "Run the job even if one with this id has ended.")
    var again = false

    @Option(
        help: ArgumentHelp("Do not start before this time, in ISO 8601: 2026-12-24T18:00:00Z.", valueName: "date"))
    var at: String?

    @Option(
        name: .customLong("in"),
        help: ArgumentHelp("Do not start before this much time has passed.", valueName: "time"))
    var delay: SpanArgument?

    @Option(
        help: ArgumentHelp(
            "Refuse the job while another job with this key waits or runs; see --adopt.", valueName: "key"))
    var unique: String?

    @Flag(help: "With --unique: print the id of the other job instead of refusing.")
    var adopt = false

    @Option(
        name: .customLong("depends-on"),
        help: ArgumentHelp(
            "Start only after this job has finished. Repeatable; @FILE has one id a line.", valueName: "id"))
    var dependencies: [String] = []

    @Flag(help: "With --depends-on: also start if one of those jobs has failed.")
    var orFailed = false

    @Option(help: ArgumentHelp("The maximum duration of one execution; 0 for no limit.", valueName: "time"))
    var timeout = SpanArgument(.seconds(180))

    @Option(help: ArgumentHelp("How many times to retry after a failure.", valueName: "count"))
    var retries = 0

    @Option(
        help: ArgumentHelp(
            "The pause before a retry. Repeat the option for the pauses of later retries. Default: no pause.",
            valueName: "time"))
    var retryAfter: [SpanArgument] = []

    @Option(
        help: ArgumentHelp(
            "Pause before each retry with exponential backoff and full jitter, from this time up to one hour.",
            valueName: "time"))
    var retryBackoff: SpanArgument?

    @Option(
        name: .customLong("repeat"),
        help: ArgumentHelp("How many times to run the job again after a success.", valueName: "count"))
    var repeats = 0

    @Option(help: ArgumentHelp("With --repeat: the pause before each repetition.", valueName: "time"))
    var every: SpanArgument?

    @Option(help: ArgumentHelp("Discard the job if it has waited in the queue for this long.", valueName: "time"))
    var ttl: SpanArgument?

    @Option(help: ArgumentHelp("How long to keep the result of a success. Default: 500 s.", valueName: "time"))
    var resultTtl: SpanArgument?

    @Option(help: ArgumentHelp("How long to keep the record of a failure. Default: one year.", valueName: "time"))
    var failureTtl: SpanArgument?

    @Option(help: ArgumentHelp("Add the job to this group.", valueName: "name"))
    var group: String?

    @Option(help: ArgumentHelp("A text that tools show instead of the call.", valueName: "text"))
    var description: String?

    @Flag(help: "Put the job at the front of the queue.")
    var atFront = false

    @OptionGroup var webhook: WebhookArguments

    /// - Throws: `CommandFailure` or `JobsError` for what does not fit together.
    func options() throws -> JobOptions {
        var options = JobOptions()
        options.timeout = timeout.duration > .zero ? timeout.duration : nil
        options.atFront = atFront
        options.description = description
        options.id = try id.map { try JobID($0) }
        options.isAgain = again
        options.start = try start()
        options.unique = unique.map { JobOptions.UniqueKey($0, whenLive: adopt ? .adopt : .refuse) }
        options.dependencies = try GivenList.words(dependencies).map { try JobID($0) }
        options.toleratesFailedDependencies = orFailed
        options.retry = try retry()
        options.repetition = try repetition()
        options.queueTTL = ttl?.duration
        options.resultTTL = resultTtl.map { .span($0.duration) }
        options.failureTTL = failureTtl.map { .span($0.duration) }
        options.group = try group.map { try GroupName($0) }
        options.webhooks = webhook.webhooks
        return options
    }

    func validate() throws {
        if retries < 0 || repeats < 0 { throw ValidationError("--retries and --repeat must not be negative.") }
        if at != nil, delay != nil { throw ValidationError("Give --at or --in, not both.") }
        if adopt, unique == nil { throw ValidationError("--adopt needs --unique.") }
        if orFailed, dependencies.isEmpty { throw ValidationError("--or-failed needs --depends-on.") }
        if every != nil, repeats == 0 { throw ValidationError("--every needs --repeat.") }
        if retries == 0, !retryAfter.isEmpty || retryBackoff != nil {
            throw ValidationError("--retry-after and --retry-backoff need --retries.")
        }
        if !retryAfter.isEmpty, retryBackoff != nil {
            throw ValidationError("Give --retry-after or --retry-backoff, not both.")
        }
    }

    private func start() throws -> JobOptions.Start? {
        if let delay { return .after(delay.duration) }
        guard let at else { return nil }
        guard let time = WallTime(rfc3339: at, needsOffset: true) else {
            let cause =
                WallTime(rfc3339: at + "Z") == nil ? "" : "its offset from UTC is missing, such as Z or +01:00; "
            throw CommandFailure(
                "'\(at)' is not a valid time: \(cause)write it like 2026-12-24T18:00:00Z", code: .usage)
        }
        return .at(time)
    }

    private func retry() throws -> RetryPolicy? {
        guard retries > 0 else { return nil }
        if let retryBackoff { return .exponential(retries, first: retryBackoff.duration) }
        return RetryPolicy(maximum: retries, intervals: retryAfter.map(\.duration))
    }

    private func repetition() throws -> Repetition? {
        repeats > 0 ? Repetition(times: repeats, intervals: every.map { [$0.duration] } ?? []) : nil
    }
}
