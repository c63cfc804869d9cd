import AgentFaults
import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRunStore
import HoldfastWorkflows
import JobFaults

/// A worker of ``AgentFaults/Purchase`` for the tests to kill and to freeze: it strikes itself when it comes to a point
/// for the n-th time.
///
/// `agent-worker STORE NODES EFFECTS LEASE-MS POINT VISIT kill|stop`
@main
struct AgentWorker {
    static func main() async throws {
        let arguments = Array(CommandLine.arguments.dropFirst())
        guard arguments.count == 7, let lease = Int64(arguments[3]), let visit = Int(arguments[5]) else { exit(2) }
        let fault = ProcessFault(at: arguments[4], visit: visit, signal: arguments[6] == "stop" ? .stop : .kill)
        // The transport recognises a call by its digest, so the client must know that from the start.
        let scripts = JobScripts.all + [RunScripts.append]
        let transport = ScriptTransport(scripts) { script, stage in fault.reach("\(script):\(stage.rawValue)") }
        let runtime = PointRuntime { fault.reach($0) }
        let client = RedisClient(
            try RedisConfiguration(url: arguments[0]), scripts: scripts, transport: transport, runtime: runtime)
        let locks = try await LockCluster.connect(
            try LockClusterConfiguration(urls: arguments[1].split(separator: ",").map(String.init)))
        let purchase = Purchase(effects: arguments[2], store: client, locks: locks, runtime: runtime)
        let agent = try purchase.agent()
        let runs = AgentRuns(client)
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, workflows: try purchase.workflow()) { $0.agent == Purchase.name ? agent : nil }
        var configuration = WorkerConfiguration()
        configuration.lease = .milliseconds(lease)
        configuration.maintenanceInterval = .milliseconds(100)
        configuration.maximumIdle = .seconds(2)
        try await Worker(
            queues: [runs.queue], client: client, handlers: handlers, configuration: configuration
        ).run()
        await locks.close()
        await client.close()
    }
}
