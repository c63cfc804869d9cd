import Foundation
import HoldfastProcess
import HoldfastRedis
package import HoldfastRuntime
import Synchronization

/// Starts the servers of an embedded cluster, starts them again when they die, and stops them when nobody uses them.
///
/// The servers outlive a keeper that is killed, so that its users go on. The next process that joins starts another
/// keeper, which adopts them.
package struct EmbeddedKeeper {
    private let directory: String
    private let idleTime: Duration
    private let prepare: (LocalCluster, _ isNew: Bool) async throws -> Void
    private let runtime: any Runtime
    private let locks: EmbeddedLocks

    private static let checkInterval: Duration = .milliseconds(250)

    /// - Parameter prepare: Runs after each start of the servers, before users may join.
    package init(
        directory: String, idleTime: Duration, runtime: any Runtime = LiveRuntime(),
        prepare: @escaping (LocalCluster, _ isNew: Bool) async throws -> Void
    ) throws(ClusterError) {
        self.directory = LocalCluster.absolute(directory)
        (self.idleTime, self.runtime, self.prepare) = (idleTime, runtime, prepare)
        locks = try EmbeddedLocks(directory: self.directory)
    }

    /// Returns when the servers are stopped or have a new owner, and at once if they have a keeper already. If it
    /// throws, also for a cancellation, it has stopped the servers.
    package func run() async throws {
        guard try locks.take(.keeper) else { return }
        locks.noteKeeper()
        var cluster: LocalCluster?
        do { try await keep(&cluster) } catch {
            await stop(cluster)
            throw error
        }
    }

    private func keep(_ cluster: inout LocalCluster?) async throws {
        var (lastUse, idleSince): ([Int], Instant) = (locks.lastUse, runtime.now)
        while locks.isInPlace {
            guard isResponsible(try ClusterState.load(from: directory), hasStarted: cluster != nil) else { return }
            if cluster?.members.contains(where: { $0.pid == nil }) ?? true {
                locks.release(.ready)
                let isNew: Bool = try ClusterState.load(from: directory) == nil
                if let started = try await start(hasStarted: cluster != nil) {
                    cluster = started
                    try await prepare(started, isNew)
                    _ = try locks.take(.ready)
                    idleSince = runtime.now
                }
            } else if locks.isHeldByAnother(.use) || locks.lastUse != lastUse {
                (lastUse, idleSince) = (locks.lastUse, runtime.now)
            } else if idleSince.duration(to: runtime.now) >= idleTime {
                if await !hasOtherClients(cluster?.members ?? []), try locks.take(.use) { break }
                idleSince = runtime.now
            }
            try await runtime.sleep(for: Self.checkInterval)
        }
        await stop(cluster)
    }

    /// False after `holdfast cluster up`, which takes the cluster over, and after `holdfast cluster down`.
    private func isResponsible(_ state: ClusterState?, hasStarted: Bool) -> Bool {
        guard let state else { return true }
        return state.isOnDemand == true && (!hasStarted || state.members.contains { $0.process != nil })
    }

    /// - Returns: nil if one of those two commands is at work, or was just now.
    private func start(hasStarted: Bool) async throws(ClusterError) -> LocalCluster? {
        let lock: DirectoryLock
        do { lock = try DirectoryLock(directory: directory) } catch {
            if case .inUse = error { return nil }
            throw error
        }
        let state: ClusterState? = try ClusterState.load(from: directory)
        guard isResponsible(state, hasStarted: hasStarted) else { return nil }
        if state == nil {
            // Without a state the directory is new, or is just being removed.
            if hasStarted { return nil }
            try? Data("*\n".utf8).write(to: URL(filePath: directory + "/.gitignore"), options: .withoutOverwriting)
        }
        // The store is its own lock node, as in the smallest production set-up. Clusters of 0.2.0 keep their node.
        let nodes: Int = state?.members.count { $0.role == .lockNode } ?? 0
        var configuration: ClusterConfiguration = ClusterConfiguration(nodes: nodes, stores: 1, directory: directory)
        configuration.isOnDemand = true
        return try await LocalCluster.start(
            configuration, lifetime: .detached, binary: try ServerBinary.find(for: state), in: directory, holding: lock,
            runtime: runtime)
    }

    /// Programs that were given the servers' URLs, such as RQ's workers, take no file lock.
    private func hasOtherClients(_ members: [ClusterMember]) async -> Bool {
        for member in members {
            let client = RedisClient(member.configuration, runtime: runtime)
            let list: String? = try? await client.send(RedisCommand("CLIENT", "LIST")).text
            await client.close(grace: .zero)
            if (list ?? "").split(whereSeparator: \.isNewline).count > 1 { return true }
        }
        return false
    }

    private func stop(_ cluster: LocalCluster?) async {
        if locks.isInPlace, let state = try? ClusterState.load(from: directory) {
            guard state.isOnDemand == true else { return }
            if (try? await LocalCluster.stop(directory, runtime: runtime)) != nil { return }
        }
        // The directory may be another cluster's by now, so nothing is written. The servers have synced all their data.
        for member in cluster?.members ?? [] { member.state.withLock { $0.process }?.signal(.kill) }
    }
}
