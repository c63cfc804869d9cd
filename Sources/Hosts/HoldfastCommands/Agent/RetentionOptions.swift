import ArgumentParser
import Foundation
import HoldfastAgents

/// How long ended runs are kept, and how many.
struct RetentionOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Delete a run this long after its end. Default: 30d.", valueName: "time"))
    var keepFor: SpanArgument?

    @Option(
        help: ArgumentHelp(
            "Keep at most this many ended runs of each agent in each state. The oldest go first.", valueName: "count"))
    var keepRuns: Int?

    private static var streamKiB: String? { ProcessInfo.processInfo.environment["HOLDFAST_STREAM_KIB"] }

    func validate() throws {
        if let text = Self.streamKiB, !text.isEmpty, !(0...1_048_576).contains(Int(text) ?? -1) {
            throw ValidationError("HOLDFAST_STREAM_KIB must be a whole number from 0 to 1048576.")
        }
        if let keepFor, keepFor.duration < .seconds(1) { throw ValidationError("--keep-for must be at least 1s.") }
        if let keepRuns, keepRuns < 1 { throw ValidationError("--keep-runs must be at least 1.") }
    }

    var retention: RunRetention {
        var limits: RunRetention = RunRetention(age: keepFor?.duration, runs: keepRuns)
        limits.streamBytes = Self.streamKiB.flatMap { Int($0) }.map { $0 << 10 }
        return limits
    }

    /// The same options again, for a worker process.
    var arguments: [String] {
        (keepFor.map { ["--keep-for", $0.exact] } ?? []) + (keepRuns.map { ["--keep-runs", "\($0)"] } ?? [])
    }
}
