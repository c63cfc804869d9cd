import HoldfastAgents
import HoldfastDocuments
import HoldfastJobs
import HoldfastLocks
import HoldfastMCP
import HoldfastRedis
import HoldfastRuntime
import Logging

/// What the handlers of all routes share.
struct GatewayServices: Sendable {
    var store: RedisClient
    let keys: RQKeys
    /// Nil on a gateway without lock nodes, like ``leases``.
    let locks: LockCluster?
    let leases: DetachedLeases?
    /// How to reach the lock nodes.
    let transport: any ByteTransport
    let authenticator: Authenticator
    let limits: GatewayLimits
    let streams: OpenStreams
    let feed: RunFeed
    let rate: RequestRate
    let mcp: MCPWebServer
    let metrics: @Sendable () async -> String
    /// See ``agents()``.
    let offer: (@Sendable () -> AgentOffer)?
    let logger: Logger
    var jobGuard: JobGuard = JobGuard()
    var library: DocumentLibrary?
    var base: BasePath = BasePath("")

    var runtime: any Runtime { store.runtime }
    var runs: AgentRuns { AgentRuns(store, keys: keys) }
    var jobs: JobAdministration { JobAdministration(store, keys: keys) }

    /// All routes but those of pages.
    var endpoints: [Endpoint] {
        let groups: [[Endpoint]] = [
            serverEndpoints, agentEndpoints, runEndpoints, runListEndpoints, runEventEndpoints, socketEndpoints,
            runStreamEndpoints, runRequestEndpoints,
            approvalEndpoints, jobEndpoints, lockEndpoints, valueEndpoints, documentEndpoints, memoryEndpoints,
            mcpEndpoints, erasureEndpoints, unfinishedEndpoints, scheduleEndpoints, effectEndpoints,
        ]
        return groups.flatMap(\.self)
    }

    /// The agents that clients can start. Nil for every name.
    func agents() async -> AgentOffer? {
        guard let offer else { return nil }
        // The function is the application's and may take its time, which other connections must not wait for.
        return await withTaskExecutorPreference(globalConcurrentExecutor) { offer() }
    }
}
