import AgentFaults
import Foundation
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastHTTP
import HoldfastJobs
import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import JobFaults
import Patience

/// A worker of agent files for the tests to kill: it kills itself when it comes to a point for the n-th time.
///
/// `agent-file-worker STORE NODES FILES LEASE-MS POINT VISIT`
@main
struct AgentFileWorker {
    static func main() async throws {
        let arguments = Array(CommandLine.arguments.dropFirst())
        guard arguments.count == 6, let lease = Int64(arguments[3]), let visit = Int(arguments[5]) else { exit(2) }
        let fault = ProcessFault(at: arguments[4], visit: visit, signal: .kill)
        let store = RedisClient(
            try RedisConfiguration(url: arguments[0]), scripts: JobScripts.all)
        let nodes = try LockClusterConfiguration(urls: arguments[1].split(separator: ",").map(String.init)).patient
        let locks = try await LockCluster.connect(nodes)
        var settings = HTTPConfiguration()
        settings.usesProxyFromEnvironment = false
        let http = HTTPClient(settings)
        let workshop = AgentWorkshop(
            store: store, locks: locks, http: http, who: "test", runtime: PointRuntime { fault.reach($0) })
        let files = try AgentCatalogue(path: arguments[2])
        let runs = AgentRuns(store)
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers) { request in
            guard let description = try files.description(for: request) else { return nil }
            return try await workshop.agent(description)
        }
        var configuration = WorkerConfiguration()
        configuration.lease = .milliseconds(lease)
        configuration.maintenanceInterval = .milliseconds(100)
        configuration.maximumIdle = .seconds(30)
        try await Worker(queues: [runs.queue], client: store, handlers: handlers, configuration: configuration).run()
        await http.close()
        await locks.close()
        await store.close()
    }
}
