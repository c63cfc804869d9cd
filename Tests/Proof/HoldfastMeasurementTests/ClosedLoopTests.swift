import HoldfastMeasurement
import HoldfastRuntime
import Synchronization
import Testing

@Suite struct ClosedLoopTests {
    @Test func percentilesAreThoseOfWhatWasRecorded() throws {
        var latencies = Latencies()
        #expect(latencies.percentile(50) == nil)
        for microseconds in 1...1000 { latencies.record(.microseconds(microseconds)) }
        var other = Latencies()
        other.record(.seconds(3600))
        latencies.add(other)
        #expect(latencies.count == 1001)
        let median = try #require(latencies.percentile(50))
        #expect((.microseconds(499) ... .microseconds(503)).contains(median))
        // Longer than the range: its end, with three digits.
        let longest = try #require(latencies.percentile(100))
        #expect((.seconds(59) ... .seconds(61)).contains(longest))
    }

    @Test func everyTurnIsCountedOnce() async throws {
        let turns = Mutex([0, 0, 0])
        let outcome = try await Throughput.closedLoop(callers: 3, for: .milliseconds(20)) { caller, turn in
            turns.withLock { turns in
                #expect(turn == turns[caller], "a caller's turns are numbered")
                turns[caller] += 1
            }
        }
        #expect(outcome.operations == turns.withLock { $0.reduce(0, +) })
        #expect(outcome.operations == outcome.latencies.count)
        #expect(outcome.elapsed >= .milliseconds(20))
    }

    @Test func anErrorEndsAllCallers() async throws {
        struct Broken: Error {}
        await #expect(throws: Broken.self) {
            _ = try await Throughput.closedLoop(callers: 3, for: .seconds(3600)) { caller, _ in
                if caller == 1 { throw Broken() }
                // The others wait for something that only a cancellation ends.
                try await LiveRuntime().sleep(for: .seconds(3600))
            }
        }
    }
}
