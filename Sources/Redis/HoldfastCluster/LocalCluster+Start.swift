import Foundation
import HoldfastProcess
import HoldfastRedis
public import HoldfastRuntime

extension LocalCluster {
    /// Starts the servers, and returns when all of them answer.
    ///
    /// The servers reuse the data and ports of an earlier run in the same directory. If an earlier `detached` start
    /// left servers running, another `detached` start with the same configuration adopts them.
    /// - Throws: `ClusterError`. No server that this call started keeps running then.
    public static func start(
        _ configuration: ClusterConfiguration, lifetime: ClusterLifetime = .embedded,
        runtime: any Runtime = LiveRuntime()
    ) async throws(ClusterError) -> LocalCluster {
        try configuration.validate()
        let binary = try ServerBinary.find(for: try? ClusterState.load(from: absolute(configuration.directory)))
        let directory = try prepare(configuration.directory)
        return try await start(
            configuration, lifetime: lifetime, binary: binary, in: directory,
            holding: try DirectoryLock(directory: directory), runtime: runtime)
    }

    static func start(
        _ configuration: ClusterConfiguration, lifetime: ClusterLifetime, binary: String, in directory: String,
        holding lock: DirectoryLock, runtime: any Runtime
    ) async throws(ClusterError) -> LocalCluster {
        let earlier = try ClusterState.load(from: directory)
        var found = try findRunning(earlier, in: directory, for: configuration, lifetime: lifetime)
        let access = LocalAccess(
            password: earlier?.password ?? (configuration.isThrowAway ? nil : runtime.randomHex(bytes: 16)),
            storeFsync: configuration.storeFsync)
        let key: String = "\(directory)/\(RedisConfiguration.localKeyFile)"
        if !FileManager.default.fileExists(atPath: key) {
            try DurableFile.write(Array("\(runtime.randomHex(bytes: 32))\n".utf8), to: key, in: directory)
        }
        if let earlier, earlier.password != access.password {
            // Servers that run without the password start again with it.
            await terminate(found, of: earlier, grace: configuration.startTimeout, runtime: runtime)
            found = [:]
        }

        var places: [ClusterState.Member] = []
        var ports: Set<Int> = Set(earlier?.members.map(\.port) ?? [])
        for (name, role) in configuration.members {
            let recorded = earlier?.members.first { $0.name == name }
            let process = found[name]
            let port: Int
            let isSharded: Bool = role == .store && configuration.shards > 0
            // The nodes of a Redis Cluster remember each other's ports.
            if let recorded, process != nil || isSharded || FreePort.isFree(recorded.port) {
                port = recorded.port
            } else if isSharded {
                port = try FreePort.choose(avoiding: ports, alsoAbove: ShardedStore.busOffset, runtime: runtime)
                ports.insert(port + ShardedStore.busOffset)
            } else {
                port = try FreePort.choose(avoiding: ports, runtime: runtime)
            }
            ports.insert(port)
            places.append(ClusterState.Member(name: name, role: role, port: port, process: process))
        }
        let replication: ReplicatedStore? = replication(places, earlier, configuration, in: directory)
        let members: [ClusterMember] = places.map { place in
            ClusterMember(
                name: place.name, role: place.role, directory: "\(directory)/\(place.name)", port: place.port,
                process: place.process.map(ServerProcess.adopted),
                plan: ClusterMember.Plan(
                    binary: binary, settings: configuration.settings(of: place.name, role: place.role),
                    environment: configuration.environment[place.name] ?? [:], lifetime: lifetime,
                    startTimeout: configuration.startTimeout, access: access, replication: replication),
                runtime: runtime)
        }
        let cluster = LocalCluster(
            directory: directory, lifetime: lifetime, members: members, adopted: found.keys.sorted(),
            configuration: configuration, access: access, lock: lock, runtime: runtime)
        try await cluster.startMissing()
        if earlier == nil { await cluster.noteNewNodes() }
        if lifetime == .detached { cluster.release() }
        return cluster
    }

    private static func replication(
        _ places: [ClusterState.Member], _ earlier: ClusterState?, _ configuration: ClusterConfiguration,
        in directory: String
    ) -> ReplicatedStore? {
        guard configuration.hasSentinels else { return nil }
        let stores: [ClusterState.Member] = places.filter { $0.role == .store }
        // By its name, because it may have got another port.
        let recorded: Int? = SentinelRecord(directory: directory).primary
        let primary: String? = earlier?.members.first { $0.port == recorded }?.name
        return ReplicatedStore(
            directory: directory, storePorts: stores.map(\.port),
            sentinelPorts: places.filter { $0.role == .sentinel }.map(\.port),
            firstPrimary: (stores.first { $0.name == primary } ?? stores[0]).port,
            failureTimeout: configuration.failureTimeout)
    }

    private func noteNewNodes() async {
        let note: NewServer = configuration.isThrowAway ? .throwAway : .lasting
        for node in nodes {
            let client = RedisClient(node.configuration, runtime: runtime)
            // Without the note, the initialisation only takes longer.
            try? await note.note(on: client)
            await client.close()
        }
    }

    /// Starts what does not run; on failure stops what this call started.
    private func startMissing() async throws(ClusterError) {
        for member in members {
            // Recorded at once: a server whose starter is killed must be found again.
            member.onChange { [weak self] in try? self?.record() }
        }
        let missing = members.filter { $0.pid == nil }
        do {
            // The next start looks for an unrecorded server only if it finds that member's name and port.
            try record()
            // A replica that finds no primary tries again only after a second, and Sentinels would begin a failover.
            let isReplica = { (member: ClusterMember) in
                self.configuration.hasSentinels && member.role == .store && member !== self.primary
            }
            try await start(missing.filter { $0.role != .sentinel && !isReplica($0) })
            try await start(missing.filter(isReplica))
            try await start(missing.filter { $0.role == .sentinel })
            try record()
            // A paused member would never join.
            guard status.isAllRunning else { return }
            try await formShards()
            try await waitForReplicas(patience: configuration.startTimeout)
        } catch {
            await withTaskGroup { group in
                for member in missing { group.addTask { await member.stop(grace: .seconds(2)) } }
            }
            release()
            throw error
        }
    }

    private func start(_ some: [ClusterMember]) async throws(ClusterError) {
        let isReplicated: Bool = configuration.replicas > 0 || configuration.shards > 0
        let outcomes = await withTaskGroup(of: Result<Void, ClusterError>.self) { group in
            for member in some {
                group.addTask {
                    do throws(ClusterError) {
                        // The members of a replicated store have been told each other's ports.
                        try await member.start(onSamePort: isReplicated && member.role != .lockNode)
                        return .success(())
                    } catch { return .failure(error) }
                }
            }
            var outcomes: [Result<Void, ClusterError>] = []
            for await outcome in group { outcomes.append(outcome) }
            return outcomes
        }
        for outcome in outcomes { try outcome.get() }
    }

    /// The directory as an absolute path, made if missing.
    static func prepare(_ path: String) throws(ClusterError) -> String {
        let absolute = absolute(path)
        do {
            try FileManager.default.createDirectory(
                atPath: absolute, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw .directory(path: absolute, reason: "it cannot be created")
        }
        return absolute
    }

    static func absolute(_ path: String) -> String { URL(filePath: path).standardizedFileURL.path }

    /// Which members run already, by name.
    private static func findRunning(
        _ earlier: ClusterState?, in directory: String, for configuration: ClusterConfiguration,
        lifetime: ClusterLifetime
    ) throws(ClusterError) -> [String: ProcessIdentity] {
        guard let earlier else { return [:] }
        let found = earlier.runningProcesses(in: directory)
        let had: ClusterConfiguration = earlier.configuration(directory: directory)
        guard had.nodes == configuration.nodes, had.stores == configuration.stores else {
            let (nodes, stores) = (had.nodes == 1 ? "node" : "nodes", had.stores == 1 ? "store" : "stores")
            throw .differs(path: directory, what: "\(had.nodes) \(nodes) and \(had.stores) \(stores)")
        }
        guard had.shards == configuration.shards, had.shards == 0 || had.replicas == configuration.replicas else {
            let what: String = had.shards == 0 ? "no shards" : "\(had.shards) shards with \(had.replicas) replicas each"
            throw .differs(path: directory, what: what)
        }
        guard had.partitions == configuration.partitions else {
            throw .differs(path: directory, what: "\(had.partitions) partitions")
        }
        // A store can get replicas later. Once it has them, any of its servers may be the one with the newest data.
        guard had.replicas == 0 || had.replicas == configuration.replicas else {
            throw .differs(path: directory, what: "\(had.replicas) replicas")
        }
        if found.isEmpty { return found }
        guard lifetime == .detached, earlier.lifetime == .detached else { throw .running(path: directory) }
        if earlier.password == nil, !configuration.isThrowAway { return found }
        guard earlier.nodeFsync == configuration.nodeFsync, earlier.storeFsync == configuration.storeFsync else {
            throw .differs(
                path: directory,
                what: "appendfsync \(earlier.nodeFsync.rawValue) (nodes) and \(earlier.storeFsync.rawValue) (stores)")
        }
        return found
    }
}
