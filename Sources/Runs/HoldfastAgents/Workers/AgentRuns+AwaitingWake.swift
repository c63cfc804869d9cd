import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// A caller waits for its own run, which waits for a time, a slot, a job, a child or an event.
extension AgentRuns {
    /// The queues of callbacks that a waiting caller of this process serves.
    private final class ServedCallbacks: Sendable { let queues: Mutex<Set<String>> = Mutex([]) }

    /// A message may be lost, so a caller looks at its run this often in any case.
    private static let lookInterval: Duration = .seconds(5)

    /// One waiting caller at a time serves the jobs that wake runs, because there may be no other worker for them.
    /// - Returns: false if the run needs a person.
    func awaitWake(of run: String, unless isStopping: @escaping @Sendable () -> Bool) async throws -> Bool {
        if try await waitsForPerson(run) { return false }
        let store: RunStore = try await store.holding(run)
        let served: ServedCallbacks = client.storage.shared { ServedCallbacks() }
        let key: String = keys.queue(queue.callbacks)
        do {
            if try await poll(run, in: store, isStopping, until: { served.queues.withLock { $0.insert(key).inserted } })
            {
                defer { served.queues.withLock { _ = $0.remove(key) } }
                _ = try await callbackWorker().run { [self] in try await poll(run, in: store, isStopping) { false } }
            }
            if isStopping() || Task.isCancelled { throw CancellationError() }
        } catch {
            _ = try? await client.runtime.shielded {
                try await store.call(OwnerScripts.leaveLine, [RedisArgument(run)])
            }
            throw error
        }
        return try await !waitsForPerson(run)
    }

    /// - Returns: true as soon as the condition holds; false if the run no longer waits, or needs a person.
    private func poll(
        _ run: String, in store: RunStore, _ isStopping: () -> Bool, until condition: () -> Bool
    ) async throws -> Bool {
        let news = RunNews()
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { await news.listen(to: run, in: store) }
            let runtime: any Runtime = client.runtime
            var pause: Duration = .milliseconds(2)
            var nextLook: Instant = runtime.now
            var pausesSinceSweep: Int = 0
            var children: Int = 0
            var entries: Int?
            while !isStopping() {
                if news.take() || runtime.now >= nextLook {
                    guard let record = try? await store.record(of: run), record.status == .waiting else { break }
                    // Between two looks, a worker may have taken the run as far as its next wait.
                    let hasChanged = exchange(&entries, with: record.entries) != record.entries
                    if hasChanged { children = (try? await store.childCount(of: run)) ?? 1 }
                    if hasChanged || children > 0, (try? await waitsForPerson(run)) == true { break }
                    nextLook = runtime.now.advanced(by: Self.lookInterval)
                }
                if condition() { return true }
                // A child that this caller has executed has no worker that would end it after a cancellation.
                // The more children there are, the more pauses share the cost of checking all of them.
                if children > 0, pausesSinceSweep >= max(children, 25) {
                    let tree: Set<String> = (try? await store.tree(of: run)) ?? []
                    for child in tree where child != run { await endIfUnattended(child) }
                    pausesSinceSweep = 0
                }
                pausesSinceSweep += 1
                await news.wakeUp.wait(until: runtime.now.advanced(by: pause), runtime)
                try Task.checkCancellation()
                // Most children are short, so the first looks are close together.
                pause = min(pause + pause / 16, .milliseconds(200))
            }
            return false
        }
    }

    private func callbackWorker() throws -> Worker {
        var handlers: HandlerRegistry = HandlerRegistry()
        serveCallbacks(in: &handlers)
        var configuration: WorkerConfiguration = WorkerConfiguration()
        (configuration.lease, configuration.maintenanceInterval) = (Self.attachedLease, .milliseconds(250))
        return try Worker(
            queues: [queue.callbacks], client: client, handlers: handlers, configuration: configuration, keys: keys)
    }

    /// Whether the run waits, and it or a run below it needs a person.
    private func waitsForPerson(_ run: String) async throws(RunError) -> Bool {
        let store: RunStore = try await store.holding(run)
        guard let record = try await store.record(of: run), record.status == .waiting else { return false }
        // Whatever else is written wakes the run, so the entry that lets it wait is the last one.
        let last: RunEntry? = try await store.entries(of: run, after: record.entries - 1, limit: 1).first
        if case .waiting(RunEvent.pauseReason, _)? = last?.event { return true }
        return try await !approvals(of: run, limit: 1).isEmpty
    }
}
