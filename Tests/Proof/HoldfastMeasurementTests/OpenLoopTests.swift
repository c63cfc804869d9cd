import Foundation
import HoldfastMeasurement
import HoldfastRuntime
import TestWorld
import Testing

@Suite struct OpenLoopTests {
    /// One client for 6 s. Its server takes `service` for a lock, and answers nothing from second 2 to second 4.
    private func stalled(rate: Int?, service: Duration = .milliseconds(1)) async throws -> LockFigures {
        let clock = ManualClock(skipping: .seconds(3600), randomBits: 0)
        var load = LockLoad(clients: 1, for: .seconds(6))
        load.rate = rate
        return try await load.drive(from: clock.now, runtime: clock) { [load] _ in
            let stall = Instant(nanoseconds: 2_000_000_000)..<Instant(nanoseconds: 4_000_000_000)
            if stall.contains(clock.now) { try await clock.sleep(until: stall.upperBound) }
            try await clock.sleep(for: service)
            return try await load.keepLock(clock)
        }
    }

    @Test func aClientThatNeverGetsItsLockAgainIsAResult() async throws {
        let clock = ManualClock(skipping: .seconds(3600), randomBits: 0)
        let load = LockLoad(clients: 1, for: .seconds(6))
        let figures = try await load.drive(from: clock.now, runtime: clock) { _ in
            let isLockedOut = clock.now.nanoseconds >= 2_000_000_000
            try await clock.sleep(for: .seconds(isLockedOut ? 30 : 1))
            if isLockedOut { throw LockLoad.Starvation("held") }
            return try await load.keepLock(clock)
        }
        #expect(figures.cycles == 2 && figures.starved == 1)
        #expect(try #require(figures.acquire.percentile(100)) > .seconds(29))
    }

    @Test func aStallShowsInAnOpenLoopAndHidesInAClosedOne() async throws {
        let closed = try await stalled(rate: nil)
        #expect(try #require(closed.acquire.percentile(99)) < .milliseconds(2))
        let open = try await stalled(rate: 100)
        #expect(open.cycles == 600)
        #expect(try #require(open.acquire.percentile(90)) > .seconds(1))
        let points = open.timeline.points
        #expect(points[10].perSecond == 100 && points[10].meanMicroseconds == 1000)
        #expect(points[20..<40].allSatisfy { $0.perSecond == 0 && $0.longestMicroseconds == nil })
        #expect(points[40].perSecond > 900 && points[40].longestMicroseconds == 2_001_000)
    }

    @Test func aLoopThatCannotKeepUpEnds() async throws {
        let figures = try await stalled(rate: 100, service: .milliseconds(100))
        #expect(figures.cycles == 100 && figures.elapsed == .seconds(12))
    }

    @Test func partsHaveEachClientOnceAndAddUp() async throws {
        var load = LockLoad(clients: 5, names: .shared, for: .milliseconds(1))
        load.rate = 5000
        let parts = load.parts(3)
        #expect(parts.flatMap(\.localClients) == [0, 1, 2, 3, 4])
        var all: [LockFigures] = []
        for part in parts {
            let figures = try await part.drive(from: LiveRuntime().now, runtime: LiveRuntime()) { _ in
                try await part.keepLock(LiveRuntime())
            }
            all.append(try JSONDecoder().decode(LockFigures.self, from: try JSONEncoder().encode(figures)))
            let (sent, received) = (figures.acquire.percentile(50), all.last?.acquire.percentile(50))
            let ratio: Double = (received ?? .zero) / (sent ?? .seconds(1))
            #expect(abs(ratio - 1) < 0.002, "a histogram has three digits")
        }
        var sum = all[0]
        #expect(sum.smallestShare == 0)
        for part in all.dropFirst() { sum.add(part) }
        #expect(sum.cyclesByClient == [1, 1, 1, 1, 1] && sum.acquire.count == 5 && sum.smallestShare == 1)
    }

    @Test func holdersOverlapOnlyWhileTheFirstMayRelyOnItsLease() {
        func overlaps(leaseEnd: Int64?) -> Int {
            var log = TenureLog()
            let end = leaseEnd.map(Instant.init(nanoseconds:))
            log.record(0, from: Instant(nanoseconds: 0), to: Instant(nanoseconds: 10), leaseEnd: end)
            log.record(1, from: Instant(nanoseconds: 5), to: Instant(nanoseconds: 6))
            log.record(2, from: Instant(nanoseconds: 10), to: Instant(nanoseconds: 12))
            return log.overlaps
        }
        #expect(overlaps(leaseEnd: nil) == 1 && overlaps(leaseEnd: 8) == 1 && overlaps(leaseEnd: 4) == 0)
    }

    @Test func handOversAreFoundAcrossLogsAsFarAsAllAreComplete() {
        func log(_ client: Int, _ starts: [Int64], limit: Int) -> TenureLog {
            var log = TenureLog(limit: limit)
            for start in starts {
                log.record(client, from: Instant(nanoseconds: start), to: Instant(nanoseconds: start + 7))
            }
            return log
        }
        // The second log lacks the tenure at 50. Without it the wait from 47 to 60 would look like a hand-over.
        var merged = log(0, [0, 10, 30, 60], limit: 4)
        merged.add(log(1, [20, 40, 50], limit: 2))
        #expect(merged.handOvers.count == 3 && merged.handOvers.percentile(100) == .nanoseconds(3))
    }
}
