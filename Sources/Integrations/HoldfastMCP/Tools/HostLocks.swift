import HoldfastLocks
import HoldfastRuntime
import Synchronization

/// The locks that one host holds. Their leases are renewed until they are released, or until the host ends.
final class HostLocks: Sendable {
    /// The most locks that one host may hold or wait for.
    static let limit = 256
    /// If this process is killed, its locks end after this time.
    static let ttl = Duration.seconds(10)

    struct Held: Sendable {
        let lease: Lease
        /// The key of the call that acquired the lock.
        let key: String
        fileprivate let release: WakeUp
        /// Given when the lock is free; false if it was lost before.
        fileprivate let ended: OneShot<Bool>
    }

    let cluster: LockCluster
    private let tasks: OwnedTasks
    private let held = Mutex<[LockName: Held]>([:])

    init(_ cluster: LockCluster) {
        self.cluster = cluster
        tasks = OwnedTasks(limit: Self.limit, runtime: cluster.runtime)
    }

    /// - Returns: nil if the host has too many locks.
    func acquire(
        _ name: LockName, wait: Duration, holdAtMost: Duration, key: String
    ) async throws -> Held? {
        let acquired = OneShot<Result<Held, any Error>>()
        let giveUp = WakeUp()
        let isStarted = tasks.start { [self] in
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await self.hold(name, wait, holdAtMost, key, acquired) }
                group.addTask { await giveUp.wait() }
                await group.next()
                group.cancelAll()
            }
        }
        guard isStarted else { return nil }
        let held = try await acquired.value { giveUp.signal() }.get()
        if Task.isCancelled {
            // Nobody will learn of the token.
            await release(name, held.lease.token)
            throw CancellationError()
        }
        return held
    }

    private func hold(
        _ name: LockName, _ wait: Duration, _ holdAtMost: Duration, _ key: String,
        _ acquired: OneShot<Result<Held, any Error>>
    ) async {
        let release = WakeUp()
        let ended = OneShot<Bool>()
        do {
            try await cluster.withLock(
                name, ttl: min(Self.ttl, cluster.descriptor?.maximumTTL ?? Self.ttl),
                wait: wait == .zero ? .none : .upTo(wait), holdAtMost: holdAtMost
            ) { lease in
                let held = Held(lease: lease, key: key, release: release, ended: ended)
                self.held.withLock { $0[name] = held }
                acquired.resolve(.success(held))
                await release.wait()
                self.forget(held)
            }
            ended.resolve(true)
        } catch {
            acquired.resolve(.failure(error))
            ended.resolve(false)
        }
    }

    /// Whether no lock is held now.
    var isEmpty: Bool { held.withLock { $0.values.allSatisfy { !$0.lease.isValid } } }

    /// The lock if the host holds it now.
    subscript(name: LockName) -> Held? {
        held.withLock { $0[name] }.flatMap { $0.lease.isValid ? $0 : nil }
    }

    /// Releases a lock, and waits until it is free.
    /// - Returns: Whether the host held it until now.
    @discardableResult
    func release(_ name: LockName, _ token: FencingToken) async -> Bool {
        guard let held = held.withLock({ $0[name] }), held.lease.token == token else { return false }
        forget(held)
        held.release.signal()
        return await held.ended.value()
    }

    /// Releases everything.
    func close() async { await tasks.end() }

    private func forget(_ lost: Held) {
        held.withLock { held in
            if held[lost.lease.name]?.lease === lost.lease { held[lost.lease.name] = nil }
        }
    }
}
