import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastTransactions
import HoldfastWorkflows
import TransactionFaults

/// A worker of deposits that kills itself at the first commit of a write.
///
/// `transaction-worker STORE DATABASE before|after`
@main
struct TransactionWorker {
    static func main() async throws {
        let arguments = Array(CommandLine.arguments.dropFirst())
        guard arguments.count == 3 else { exit(2) }
        let driver = try TappedDriver(url: arguments[1]) { statement in
            guard statement.commitsWrite else { return try await statement.pass() }
            if arguments[2] == "after" { _ = try await statement.pass() }
            kill(getpid(), SIGKILL)
            while true { pause() }
        }
        let client = RedisClient(try RedisConfiguration(url: arguments[0]), scripts: JobScripts.all)
        var runs = AgentRuns(client)
        runs.witness = nil
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, workflows: Database(driver: driver, runs: runs).deposits())
        var configuration = WorkerConfiguration()
        configuration.lease = .seconds(1)
        try await Worker(queues: [runs.queue], client: client, handlers: handlers, configuration: configuration).run()
    }
}
