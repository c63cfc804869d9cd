import HoldfastAgents
import HoldfastJobs
import HoldfastRedis

extension TestCluster {
    /// Like ``with(isolation:configure:_:)``, but ``store`` has a clock that can skip time.
    ///
    /// `run` and ``end(of:patience:person:)`` then skip the time in which runs and jobs only wait, and
    /// ``advanceTime(by:)`` moves the clock by hand. Locks, limits of steps and other processes keep real time.
    public static func withClock<Value>(
        isolation: isolated (any Actor)? = #isolation, _ body: (TestCluster) async throws -> Value
    ) async throws -> Value {
        try await start(hasClock: true, configure: { _ in }, body)
    }

    /// Moves the clock. It stops at each due time on the way, until the workers have done that work.
    /// - Throws: `RunError.invalid` unless the cluster comes from ``withClock(isolation:_:)``.
    public func advanceTime(by span: Duration) async throws {
        guard let clock else { throw RunError.invalid("this cluster has real time: use TestCluster.withClock") }
        let wasSkipping: Bool = clock.isSkipping
        clock.isSkipping = true
        defer { clock.isSkipping = wasSkipping }
        try await runs.advance(clock, by: span)
    }

    var clock: TestClock? { store.runtime as? TestClock }

    /// Skips time while `body` runs, if the cluster has a clock.
    func skippingWaits<Value>(_ body: () async throws -> Value) async throws -> Value {
        guard let clock else { return try await body() }
        let wasSkipping: Bool = clock.isSkipping
        clock.isSkipping = true
        defer { clock.isSkipping = wasSkipping }
        // A cancelled jump could move the time of the store and not that of this process.
        let isOver = OneWayFlag()
        async let skipping: Void = runs.skipWaits(with: clock) { isOver.isSet }
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        isOver.set()
        try await skipping
        return try result.get()
    }
}
