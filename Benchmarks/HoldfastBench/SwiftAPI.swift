import ArgumentParser
import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastMeasurement
import HoldfastRedis
import HoldfastRuntime

/// Does the gateway's work for a request through the Swift API: the gateway cannot be faster.
struct SwiftAPI: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "swift-api",
        abstract: "Repeat what the gateway does for a request, without HTTP. Prints how often a second.")

    enum Work: String, CaseIterable, ExpressibleByArgument { case run, job, lock }

    @Option(help: ArgumentHelp("The URL of the store.", valueName: "url"))
    var store: String

    @Option(help: ArgumentHelp("The URLs of the lock nodes, separated by commas.", valueName: "urls"))
    var nodes: String

    @Option(help: "How many callers there are.")
    var callers = 1

    @Option(help: ArgumentHelp("How long to measure.", valueName: "seconds"))
    var seconds = 3.0

    @Option(help: "With 'run': its id.")
    var id = ""

    @Argument(help: "run reads a run, job enqueues a job, lock acquires or releases a lock.")
    var work: Work

    func run() async throws {
        let client = RedisClient(try RedisConfiguration(url: store), scripts: JobScripts.all)
        try await client.ready()
        let span = Duration.seconds(seconds)
        var steps = 1.0
        let measured: Throughput
        switch work {
        case .run:
            let runs = AgentRuns(client)
            measured = try await .closedLoop(callers: callers, for: span) { [id] _, _ in _ = try await runs.info(id) }
        case .job:
            let queue = Queue(try QueueName("default"), client: client)
            measured = try await .closedLoop(callers: callers, for: span) { _, _ in
                try await queue.enqueue([try NewJob("noop")])
            }
        case .lock:
            var configuration = try LockClusterConfiguration(urls: nodes.split(separator: ",").map(String.init))
            configuration.asks = .all
            let locks = try await LockCluster.connect(configuration)
            // A cycle is two requests.
            steps = 2
            measured = try await .closedLoop(callers: callers, for: span) { caller, _ in
                await locks.release(try await locks.acquire(LockName("bench/\(caller)"), ttl: .seconds(30)))
            }
            await locks.close()
        }
        await client.close()
        print(measured.perSecond * steps)
    }
}
