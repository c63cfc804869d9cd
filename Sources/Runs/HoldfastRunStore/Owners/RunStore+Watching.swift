import HoldfastRedis
package import HoldfastRuntime

extension RunStore {
    package static let lateReason: String = "its deadline has passed"
    /// An execution that ends sooner costs no subscription.
    private static let watchDelay: Duration = .milliseconds(150)
    /// A message may be lost, and a user may lack the right to the channel.
    private static let watchInterval: Duration = .seconds(1)

    /// Executes `body`, which learns through `stop` that the run is cancelled. Cancels the run at its deadline.
    package func watching(
        _ run: String, deadline: WallTime?, _ stop: RunStop, _ body: () async throws -> RunExit
    ) async throws -> RunExit {
        if let deadline, deadline <= client.runtime.wallTime {
            _ = try await cancel(run, reason: Self.lateReason, by: "")
            stop.request()
            return try await body()
        }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await watch(run, stop) }
            if let deadline { group.addTask { try await cancel(run, at: deadline, stop) } }
            return try await body()
        }
    }

    private func cancel(_ run: String, at deadline: WallTime, _ stop: RunStop) async throws {
        try await client.runtime.sleep(for: deadline.duration(since: client.runtime.wallTime))
        while (try? await cancel(run, reason: Self.lateReason, by: "")) == nil {
            try await client.runtime.sleep(for: .milliseconds(500))
        }
        stop.request()
    }

    private func watch(_ run: String, _ stop: RunStop) async throws {
        let (runtime, news): (any Runtime, WakeUp) = (client.runtime, WakeUp())
        try await runtime.sleep(for: Self.watchDelay)
        await withTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                // The first event confirms the subscription, so the look after it leaves no gap.
                await withSubscriber { for await _ in $0.messages(on: key(.watch, "stop:\(run)")) { news.signal() } }
            }
            while !stop.isRequested {
                await news.wait(until: runtime.now.advanced(by: Self.watchInterval), runtime)
                if Task.isCancelled { return }
                if (try? await isCancelled(run)) == true { stop.request() }
            }
        }
    }
}
