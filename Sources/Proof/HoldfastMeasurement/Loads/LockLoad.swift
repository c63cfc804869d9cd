package import HoldfastRuntime
import Synchronization

// One client is limited by its system calls. Each operation also wakes two threads, because the caller hands its
// commands to the thread that owns the sockets. Many clients are limited by the nodes' scripts.

/// Clients that acquire and release locks, as fast as they can or at a fixed rate.
package struct LockLoad: Sendable, Codable {
    /// The locks that the clients acquire.
    package enum Names: String, Sendable, CaseIterable, Codable {
        /// Each client has a lock of its own, so no client waits. It calls `acquire` and `release`.
        case own
        /// All clients use the same lock and hand it over. They call `withLock`.
        case shared
    }

    /// The executor of the clients' tasks.
    package enum Place: String, Sendable, CaseIterable, Codable {
        /// The event loop of the connections, without a thread hop.
        case loop
        /// Swift's global pool, as in an application.
        case pool
    }

    package var clients: Int
    package var names: Names
    package var place: Place
    package var span: Duration
    /// How long each holder keeps the lock.
    package var hold: Duration = .zero
    package var ttl: Duration = .seconds(10)
    /// The cycles per second of all clients together; nil for a closed loop.
    package var rate: Int?
    /// The clients that this process runs.
    package private(set) var localClients: Range<Int>

    package init(clients: Int, names: Names = .own, place: Place = .pool, for span: Duration) {
        self.clients = clients
        self.names = names
        self.place = place
        self.span = span
        localClients = 0..<clients
    }

    /// The same load for each of several processes, with nearly equal numbers of clients.
    package func parts(_ count: Int) -> [LockLoad] {
        (0..<count).map { index in
            var part: LockLoad = self
            part.localClients = index * clients / count..<(index + 1) * clients / count
            return part
        }
    }

    /// Locks are named `bench/N` or `bench/shared`: a counter of each stays on the nodes.
    package func name(of client: Int) -> String { names == .own ? "bench/\(client)" : "bench/shared" }

    /// How long a client waits for its lock: until the end, for every client before it, and for a lease that a fault
    /// left behind.
    package var patience: Duration { span + (hold + .milliseconds(100)) * clients + ttl + .seconds(10) }

    /// The number of cycles that an open loop is to make; nil for a closed loop.
    package var cyclesDue: Int? { pacing(from: Instant(nanoseconds: 0))?.total }

    private func pacing(from start: Instant) -> Pacing? {
        rate.map { Pacing(rate: Double($0), callers: clients, from: start, for: span) }
    }

    /// The time for which one client held its lock.
    package struct Tenure: Sendable {
        var began: Instant
        /// When the release began.
        var released: Instant
        /// Whether the acquisition needed at most one phase.
        var isFast: Bool
        var leaseEnd: Instant?
    }

    /// Acquires a client's lock, calls ``keepLock(isFast:until:_:)``, and releases it.
    package typealias Cycle = @Sendable (_ client: Int) async throws -> Tenure

    /// A client has not got its lock within ``patience``. That is a result: pottery, for example, can lock itself out
    /// with the keys of requests that have timed out.
    package struct Starvation: Error, CustomStringConvertible {
        package let description: String

        package init(_ description: String) { self.description = description }
    }

    /// The work of a client while it holds its lock.
    package func keepLock(isFast: Bool = false, until leaseEnd: Instant? = nil, _ runtime: any Runtime) async throws
        -> Tenure
    {
        let began: Instant = runtime.now
        if hold > .zero { try await runtime.sleep(for: hold) }
        return Tenure(began: began, released: hold > .zero ? runtime.now : began, isFast: isFast, leaseEnd: leaseEnd)
    }

    /// The same load before the clock starts, so that connections, caches and compilers reach their steady state.
    var warmUp: LockLoad {
        var load: LockLoad = self
        load.span = min(.seconds(1), span / 2)
        return load
    }

    /// Lets the clients of this process repeat a cycle, with any lock library. A ``Starvation`` ends its client, and
    /// any other error ends all of them.
    ///
    /// An open loop that has fallen behind goes on for at most another ``span``, and omits the cycles that remain.
    package func drive(
        from start: Instant, on executor: (any TaskExecutor)? = nil, runtime: any Runtime,
        _ cycle: @escaping Cycle
    ) async throws -> LockFigures {
        let pacing: Pacing? = pacing(from: start)
        let end: Instant = start.advanced(by: pacing == nil ? span : span * 2)
        let isShared: Bool = names == .shared
        let shared = Shared(LockFigures(clients: clients, from: start, for: span))
        try await runtime.sleep(until: start)
        try await withThrowingDiscardingTaskGroup { group in
            for client in localClients {
                group.addTask(executorPreference: executor) {
                    var requested: Instant = runtime.now
                    for turn in 0... {
                        if let pacing {
                            guard let due = pacing.due(client, turn: turn) else { return }
                            if requested < due { try await runtime.sleep(until: due) }
                            requested = due
                        }
                        let tenure: Tenure
                        do { tenure = try await cycle(client) } catch is Starvation {
                            let now = runtime.now
                            return shared.value.withLock { [requested] in
                                $0.recordStarvation(from: requested, to: now)
                            }
                        }
                        let now: Instant = runtime.now
                        let wait: Duration = requested.duration(to: tenure.began)
                        shared.value.withLock { [requested] figures in
                            figures.cyclesByClient[client] += 1
                            figures.acquire.record(wait)
                            figures.cycle.record(requested.duration(to: now))
                            figures.timeline.record(wait, endedAt: tenure.began)
                            figures.outages.record(from: requested, to: tenure.began)
                            if tenure.isFast { figures.fast += 1 }
                            guard isShared else { return }
                            figures.tenures.record(
                                client, from: tenure.began, to: tenure.released, leaseEnd: tenure.leaseEnd)
                        }
                        if now >= end { return }
                        requested = now
                    }
                }
            }
        }
        var figures: LockFigures = shared.value.withLock { $0 }
        figures.elapsed = max(span, start.duration(to: runtime.now))
        return figures
    }
}
