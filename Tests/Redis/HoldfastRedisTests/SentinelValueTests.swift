import Testing

@testable import HoldfastRedis

struct SentinelValueTests {
    @Test func aURLNamesSentinelsAndKeepsPasswordsApart() throws {
        let configuration = try RedisConfiguration(
            url: "rediss+sentinel://app:p%40ss@a,b:5000,[::1]/my%20store/3?replicas=2&sentinel_password=other")
        let sentinels = try #require(configuration.sentinels)
        #expect(sentinels.description == "a:26379,b:5000,[::1]:26379/my store")
        #expect(configuration.secure && configuration.database == 3 && configuration.replicas == 2)
        #expect(configuration.username == "app" && configuration.password == "p@ss")
        #expect(configuration.ofSentinels.allSatisfy { $0.secure && $0.username == nil && $0.password == "other" })
        var printed = "\(configuration) \(sentinels)"
        dump(sentinels, to: &printed)
        #expect(!printed.contains("p@ss") && !printed.contains("other"))
    }

    @Test(arguments: [
        ("redis+sentinel://:secret@a,b", "name of the primary"), ("redis+sentinel://:secret@a,,b/m", "host is missing"),
        ("redis+sentinel://a,a/m?sentinel_password=secret", "twice"), ("redis+sentinel://a:0/m", "port"),
        ("redis+sentinel://:secret/x@a/m", "is no Redis URL"), ("redis+sentinel://", "host is missing"),
        ("redis://a?sentinel_password=secret", "redis+sentinel"), ("redis://a?replicas=-1", "replicas=-1"),
        ("redis://a?replica_timeout=0", "replica_timeout"), ("redis://a?failover_timeout=x", "failover_timeout"),
    ])
    func aWrongURLIsRefusedWithoutItsPasswords(_ url: String, _ reason: String) {
        let error = #expect(throws: RedisError.self) { try RedisConfiguration(url: url) }
        #expect(
            error?.message.contains(reason) == true && error?.message.contains("secret") == false,
            "\(error?.message ?? "")")
    }

    private let old = RedisAddress.tcp(host: "old", port: 1)
    private let new = RedisAddress.tcp(host: "new", port: 1)
    private let silence = RedisError(.unreachable, .notSent, "connection refused")

    private func tally() -> SentinelTally {
        SentinelTally(SentinelConfiguration(addresses: (1...3).map { .tcp(host: "s", port: $0) }, name: "m"))
    }

    private func report(
        _ primary: RedisAddress, _ epoch: Int64, isFailingOver: Bool = false
    ) -> Result<SentinelReport, RedisError> {
        .success(SentinelReport(primary: primary, epoch: epoch, isFailingOver: isFailingOver))
    }

    @Test func aSentinelThatMissedAFailoverIsNotFollowed() {
        var tally = tally()
        tally.record(report(old, 0), from: 0)
        #expect((try? tally.primary.get()) == nil)
        tally.record(report(new, 1), from: 1)
        #expect(tally.primary == .success(new))
        for sentinel in [1, 2, 0] {
            tally.record(.failure(silence), from: sentinel)
            #expect(tally.primary == .success(new))
        }
    }

    @Test func thereIsNoPrimaryBetweenTheStartOfAFailoverAndThePromotion() {
        var tally = tally()
        for sentinel in 0..<3 { tally.record(report(old, 4), from: sentinel) }
        for sentinel in 0..<2 { tally.record(report(old, 4, isFailingOver: true), from: sentinel) }
        #expect((try? tally.primary.get()) == nil)
        // The Sentinel that lost the election does not know yet.
        tally.record(report(new, 5), from: 1)
        #expect(tally.primary == .success(new))
    }

    @Test func sentinelsThatWereSetUpAnewAreFollowed() {
        var tally = tally()
        for sentinel in 0..<3 { tally.record(report(old, 9), from: sentinel) }
        for sentinel in 0..<3 { tally.record(report(new, 0), from: sentinel) }
        #expect(tally.primary == .success(new))
    }
}
