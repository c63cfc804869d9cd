import HoldfastRuntime
import Synchronization

/// Keeps asking the Sentinels for the primary.
final class SentinelWatch: PrimarySource {
    /// Announcements can be lost, so each Sentinel is also asked at this interval.
    private static let interval: Duration = .seconds(1)
    private static let intervalInFailover: Duration = .milliseconds(50)
    private static let announcements: [String] = ["+try-failover", "+switch-master"]

    private let tally: Mutex<SentinelTally>
    private let name: String
    private let sentinels: [RedisConfiguration]
    private let transport: any ByteTransport
    private let runtime: any Runtime

    /// Nil if the configuration has no Sentinels.
    init?(_ configuration: RedisConfiguration, transport: any ByteTransport, runtime: any Runtime) {
        guard let given = configuration.sentinels else { return nil }
        tally = Mutex(SentinelTally(given))
        name = given.name
        sentinels = configuration.ofSentinels
        self.transport = transport
        self.runtime = runtime
    }

    var unknown: [Result<RedisAddress, RedisError>] { [tally.withLock { $0.primary }] }

    func run(reportingTo watch: PrimaryWatch) async {
        await withDiscardingTaskGroup { group in
            for index in sentinels.indices { group.addTask { await self.listen(to: index, watch) } }
        }
    }

    private func listen(to index: Int, _ watch: PrimaryWatch) async {
        let news: WakeUp = WakeUp()
        let subscriber: RedisSubscriber = RedisSubscriber(sentinels[index], transport: transport, runtime: runtime)
        let client: RedisClient = RedisClient(
            sentinels[index], transport: transport, runtime: runtime,
            observe: { [self] event in
                switch event {
                case .connected: news.signal()
                case .disconnected(let error), .attemptFailed(let error, _): record(.failure(error), from: index, watch)
                }
            })
        await withDiscardingTaskGroup { group in
            for channel in Self.announcements {
                group.addTask { for await _ in subscriber.messages(on: channel) { news.signal() } }
            }
            while !Task.isCancelled {
                let isFailingOver: Bool = await ask(client, index, watch)?.isFailingOver == true
                await news.wait(atMost: isFailingOver ? Self.intervalInFailover : Self.interval, client.strand)
            }
        }
        // A cancelled task must still close its connections properly.
        try? await runtime.shielded {
            await subscriber.close()
            await client.close(grace: .zero)
        }
    }

    private func ask(_ client: RedisClient, _ index: Int, _ watch: PrimaryWatch) async -> SentinelReport? {
        do {
            let report: SentinelReport = try await SentinelReport.read(name, from: client)
            record(.success(report), from: index, watch)
            return report
        } catch {
            if error.code != .cancelled { record(.failure(error), from: index, watch) }
            return nil
        }
    }

    private func record(_ report: Result<SentinelReport, RedisError>, from index: Int, _ watch: PrimaryWatch) {
        watch.report {
            tally.withLock { tally in
                tally.record(report, from: index)
                return PrimaryWatch.Verdict(
                    primaries: [tally.primary], promotions: [tally.promotion], isNamed: tally.hasNamedPrimary)
            }
        }
    }
}
