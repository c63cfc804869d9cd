import HoldfastProcess
public import HoldfastRuntime

extension LocalCluster {
    /// Reads the state of the cluster in a directory, without changing anything.
    ///
    /// - Throws: `ClusterError.noCluster`, or the reason why the state cannot be read.
    public static func status(of directory: String) throws(ClusterError) -> ClusterStatus {
        let directory = absolute(directory)
        guard let state = try ClusterState.load(from: directory) else { throw .noCluster(path: directory) }
        let members = state.members.map { member in
            let alive = member.process.flatMap { $0.isAlive ? $0 : nil }
            return MemberStatus(
                name: member.name, role: member.role, url: state.access.url(ports: [member.port]), port: member.port,
                pid: alive?.pid, state: alive.map { $0.isStopped ? .paused : .running } ?? .down)
        }
        return ClusterStatus(
            directory: directory, lifetime: state.lifetime, members: members, shards: state.shards,
            partitions: state.partitions, access: state.access)
    }

    /// The numbers of servers and their fsync settings with which the cluster in a directory was last started; nil if
    /// the directory has no cluster.
    package static func configuration(of directory: String) throws(ClusterError) -> ClusterConfiguration? {
        try ClusterState.load(from: absolute(directory))?.configuration(directory: directory)
    }

    /// Stops the servers that a `detached` start left running. Their data is kept.
    ///
    /// - Returns: The names of the servers that were running.
    /// - Throws: `ClusterError.noCluster`, or `.inUse` while another process starts or stops the cluster or runs it
    ///   embedded.
    public static func stop(
        _ directory: String, grace: Duration = .seconds(10), runtime: any Runtime = LiveRuntime()
    ) async throws(ClusterError) -> [String] {
        let directory = absolute(directory)
        guard try ClusterState.load(from: directory) != nil else { throw .noCluster(path: directory) }
        let lock = try DirectoryLock(directory: directory)
        // Read again: a starter may have finished while we waited for nothing.
        guard var state = try ClusterState.load(from: directory) else { throw .noCluster(path: directory) }
        let running = state.runningProcesses(in: directory)
        await terminate(running, of: state, grace: grace, runtime: runtime)
        for index in state.members.indices { state.members[index].process = nil }
        try state.save(to: directory)
        withExtendedLifetime(lock) {}
        return state.members.map(\.name).filter { running[$0] != nil }
    }

    static func terminate(
        _ running: [String: ProcessIdentity], of state: ClusterState, grace: Duration, runtime: any Runtime
    ) async {
        // The Sentinels first, so that they begin no failover.
        for isSentinel in [true, false] {
            await withTaskGroup { group in
                for member in state.members where (member.role == .sentinel) == isSentinel {
                    guard let process = running[member.name] else { continue }
                    group.addTask { await process.terminate(grace: grace, runtime: runtime) }
                }
            }
        }
    }
}

extension ClusterState {
    /// The processes of the members that run, by name.
    func runningProcesses(in directory: String) -> [String: ProcessIdentity] {
        var found: [String: ProcessIdentity] = [:]
        for member in members {
            let recorded = member.process.flatMap { $0.isAlive ? $0 : nil }
            found[member.name] = recorded ?? ClusterMember.unrecorded(in: "\(directory)/\(member.name)")
        }
        return found
    }
}
