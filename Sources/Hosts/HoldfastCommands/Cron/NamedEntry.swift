import ArgumentParser
import HoldfastConnection
import HoldfastJobs

/// The options of the commands that change one entry.
struct NamedEntry: ParsableArguments {
    @Argument(help: "The entry's name.")
    var name: String

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    /// - Parameters:
    ///   - done: The past participle for the report.
    ///   - body: Returns whether the entry exists.
    func change(_ done: String, _ body: (CronTable, String) async throws -> Bool) async throws {
        let exists = try await connection.withJobsClient {
            try await body(CronTable(client: $0, keys: .configured()), name)
        }
        guard exists else { throw CommandFailure("there is no entry '\(name)': see 'holdfast cron list'") }
        try output.done("\(done) \(name)", [done: name])
    }
}
