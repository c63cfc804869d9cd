import HoldfastRuntime
import Synchronization

/// Keeps asking the Sentinels for the primary, and tells its followers when the answer changes. All connections of a
/// client share one watch, which runs while it has followers.
final class SentinelWatch: Sendable {
    private struct State {
        var tally: SentinelTally
        var followers: [ObjectIdentifier: @Sendable () -> Void] = [:]
        var task: OwnedTask?
    }

    /// Announcements can be lost, so each Sentinel is also asked at this interval.
    private static let interval: Duration = .seconds(1)
    private static let intervalInFailover: Duration = .milliseconds(50)
    private static let announcements: [String] = ["+try-failover", "+switch-master"]

    private let state: Mutex<State>
    private let name: String
    private let sentinels: [RedisConfiguration]
    private let transport: any ByteTransport
    private let runtime: any Runtime

    /// Nil if the configuration has no Sentinels.
    init?(_ configuration: RedisConfiguration, transport: any ByteTransport, runtime: any Runtime) {
        guard let given = configuration.sentinels else { return nil }
        state = Mutex(State(tally: SentinelTally(given)))
        name = given.name
        sentinels = configuration.ofSentinels
        self.transport = transport
        self.runtime = runtime
    }

    var primary: Result<RedisAddress, RedisError> { state.withLock { $0.tally.primary } }

    var hasNamedPrimary: Bool { state.withLock { $0.tally.hasNamedPrimary } }

    /// - Parameter onChange: Called on any thread after ``primary`` has changed.
    func add(_ follower: ObjectIdentifier, onChange: @escaping @Sendable () -> Void) {
        state.withLock { state in
            state.followers[follower] = onChange
            if state.task == nil { state.task = runtime.own { await self.run() } }
        }
    }

    /// - Returns: The watch's task if this was the last follower. The caller ends it, or drops it.
    func remove(_ follower: ObjectIdentifier) -> OwnedTask? {
        state.withLock { state in
            state.followers[follower] = nil
            return state.followers.isEmpty ? state.task.take() : nil
        }
    }

    private func run() async {
        await withDiscardingTaskGroup { group in
            for index in sentinels.indices { group.addTask { await self.watch(index) } }
        }
    }

    private func watch(_ index: Int) async {
        let news: WakeUp = WakeUp()
        let subscriber: RedisSubscriber = RedisSubscriber(sentinels[index], transport: transport, runtime: runtime)
        let client: RedisClient = RedisClient(
            sentinels[index], transport: transport, runtime: runtime,
            observe: { [self] event in
                switch event {
                case .connected: news.signal()
                case .disconnected(let error), .attemptFailed(let error, _): record(.failure(error), from: index)
                }
            })
        await withDiscardingTaskGroup { group in
            for channel in Self.announcements {
                group.addTask { for await _ in subscriber.messages(on: channel) { news.signal() } }
            }
            while !Task.isCancelled {
                let isFailingOver: Bool = await ask(client, index)?.isFailingOver == true
                await news.wait(atMost: isFailingOver ? Self.intervalInFailover : Self.interval, client.strand)
            }
        }
        // A cancelled task must still close its connections properly.
        try? await runtime.shielded {
            await subscriber.close()
            await client.close(grace: .zero)
        }
    }

    private func ask(_ client: RedisClient, _ index: Int) async -> SentinelReport? {
        do {
            let report: SentinelReport = try await SentinelReport.read(name, from: client)
            record(.success(report), from: index)
            return report
        } catch {
            if error.code != .cancelled { record(.failure(error), from: index) }
            return nil
        }
    }

    private func record(_ report: Result<SentinelReport, RedisError>, from index: Int) {
        let followers: [@Sendable () -> Void] = state.withLock { state in
            let before: Result<RedisAddress, RedisError> = state.tally.primary
            state.tally.record(report, from: index)
            return state.tally.primary == before ? [] : Array(state.followers.values)
        }
        for follower in followers { follower() }
    }
}
