import HoldfastRedis
import HoldfastRuntime

/// Ends cancelled runs in this process. Many programs execute their runs themselves, and have no worker to do that.
extension AgentRuns {
    /// The lease of a process that has died ends within this time.
    private static let leasePatience: Duration = attachedLease + .seconds(2)

    /// The runs that are ready to go on, but that no process executes and whose name no worker knows. A worker that has
    /// died counts for up to ten more seconds. A run is left out if the store does not answer.
    public func unserved(among runs: [RunInfo]) async -> [RunInfo] {
        await runs.filter { $0.status == .queued || $0.status == .running }.concurrentMap { run -> RunInfo? in
            (try? await store.holding(run.id).attendance(of: run.id))?.isUnattended == true ? run : nil
        }.compactMap(\.self)
    }

    /// Tells a person about the result of ``unserved(among:)``. Nil if that is empty.
    package static func advice(onUnserved runs: [RunInfo]) -> String? {
        guard !runs.isEmpty else { return nil }
        let names: String = Set(runs.map(\.agent)).sorted().prefix(10).joined(separator: ", ")
        return "No worker serves \(names). Start one: hf.serve in Python, or 'holdfast worker agents --agents FOLDER'."
    }

    /// Ends a cancelled workflow if no worker would, and if it has nothing to undo.
    ///
    /// The cancellation is recorded already. So after a failure here, a worker or the thread's next run ends it.
    package func endIfUnattended(_ run: String) async {
        guard let store = try? await store.holding(run), let state = try? await store.attendance(of: run),
            state.isCancelled, state.isUnattended, (try? await store.entries(of: run))?.runKind?.isCode == true
        else { return }
        await endCancelled(run, in: store)
    }

    /// Waits for the end of a cancelled run that keeps a thread busy, and ends it here if nobody executes it. A run
    /// that its caller has abandoned is cancelled first.
    /// - Returns: false if the run goes on.
    func awaitEnd(ofBlocking run: String) async throws(RunError) -> Bool {
        let store: RunStore = try await store.holding(run)
        try await store.cancelIfAbandoned(run)
        let deadline: Instant = client.runtime.now.advanced(by: Self.leasePatience)
        while let state = try await store.attendance(of: run) {
            guard state.isCancelled, client.runtime.now < deadline else { return false }
            if !state.isExecuted { return await endCancelled(run, in: store) }
            do { try await client.runtime.sleep(for: .milliseconds(50)) } catch { return false }
        }
        return true
    }

    /// Waits a moment for the active run of a thread, and ends it if it was cancelled or abandoned.
    /// - Returns: that run, if it needs a process and has none.
    func awaitTurn(in thread: String, of store: RunStore) async throws -> String? {
        let question = RedisCommand("HGET", RedisArgument(store.key(.thread, thread)), "active")
        var stalled: String?
        if let active = try await store.send(question).text, let state = try await store.attendance(of: active) {
            if state.isCancelled || state.isUnattended, try await awaitEnd(ofBlocking: active) { return nil }
            if state.isUnattended { stalled = active }
        }
        try await client.runtime.sleep(for: .milliseconds(500))
        return stalled
    }

    /// - Returns: whether the run has ended.
    @discardableResult
    private func endCancelled(_ run: String, in store: RunStore) async -> Bool {
        let service: Service = Service(runs: self, directory: { _ in nil }, observe: { _, _ in })
        for one in (try? await store.tree(of: run)) ?? [] {
            guard (try? await store.isCancelled(one)) == true,
                (try? await store.entries(of: one))?.haveUndoableSteps == false,
                let attachment = try? await store.attach(one, as: newExecution()).get()
            else { continue }
            // Somebody may have resumed the run meanwhile. It then needs its code, and goes back to the workers.
            _ = await client.runtime.race(until: client.runtime.now.advanced(by: Self.leasePatience)) {
                try? await work(on: attachment, service)
            }
        }
        do { return try await store.attendance(of: run) == nil } catch { return false }
    }
}
