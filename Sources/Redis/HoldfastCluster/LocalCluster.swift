import HoldfastRuntime
import Synchronization

/// Redis servers on this machine: lock nodes and stores. Each server is a separate process with its own port.
public final class LocalCluster: Sendable {
    /// The absolute path of the cluster's directory.
    public let directory: String
    public let lifetime: ClusterLifetime
    /// All servers, the lock nodes first.
    public let members: [ClusterMember]
    /// The names of the members that were already running when this cluster was started.
    public let adopted: [String]

    let configuration: ClusterConfiguration
    let access: LocalAccess
    let runtime: any Runtime
    private let lock: Mutex<DirectoryLock?>
    /// Writers of the state file take turns.
    private let recording = Mutex(())

    init(
        directory: String, lifetime: ClusterLifetime, members: [ClusterMember], adopted: [String],
        configuration: ClusterConfiguration, access: LocalAccess, lock: DirectoryLock, runtime: any Runtime
    ) {
        self.directory = directory
        self.lifetime = lifetime
        self.members = members
        self.adopted = adopted
        self.configuration = configuration
        self.access = access
        self.lock = Mutex(lock)
        self.runtime = runtime
    }

    public var nodes: [ClusterMember] { members.filter { $0.role == .lockNode } }
    public var stores: [ClusterMember] { members.filter { $0.role == .store } }

    /// The URLs of the lock nodes, in order.
    public var nodeURLs: [String] { nodes.map(\.url) }
    /// The URLs of the stores, in order. A store with replicas or shards has one URL.
    public var storeURLs: [String] { status.storeURLs }

    public func member(_ name: String) -> ClusterMember? { members.first { $0.name == name } }

    public var status: ClusterStatus {
        ClusterStatus(
            directory: directory, lifetime: lifetime, members: members.map(\.status), shards: shards,
            partitions: partitions, access: access)
    }

    /// Stops all servers after they have saved their data, and releases the directory. It can be called repeatedly.
    public func stop(grace: Duration = .seconds(10)) async {
        // The Sentinels first, so that they begin no failover.
        for some in [sentinels, nodes + stores] {
            await withTaskGroup { group in
                for member in some { group.addTask { await member.stop(grace: grace) } }
            }
        }
        release()
    }

    /// Gives the directory free for other starters; the servers stay.
    func release() { lock.withLock { $0 = nil } }

    /// Records the members as they are now.
    func record() throws(ClusterError) {
        // The mark outlasts a start with another server, so that the right one is chosen once it is back.
        let isValkeys = members.contains {
            $0.plan.binary == ServerBinary.bundled || AppendOnlyFile.needsValkey(in: $0.dataDirectory)
        }
        let state = ClusterState(
            lifetime: lifetime, nodeFsync: configuration.nodeFsync, storeFsync: configuration.storeFsync,
            members: members.map { member in
                member.state.withLock { state in
                    ClusterState.Member(
                        name: member.name, role: member.role, port: state.port, process: state.process?.identity)
                }
            }, shards: shards, partitions: partitions, isOnDemand: configuration.isOnDemand ? true : nil,
            hasBundledServer: isValkeys ? true : nil, password: access.password,
            isThrowAway: access.password == nil ? true : nil)
        try recording.withLock { _ throws(ClusterError) in try state.save(to: directory) }
    }
}
