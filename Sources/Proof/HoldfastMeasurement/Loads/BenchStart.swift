package import HoldfastRuntime

/// Gives a load that is ready its starting time, and lets a fault strike relative to that.
package enum BenchStart {
    package typealias Ready = @Sendable () async throws -> Instant

    /// Other processes need a moment to learn the time.
    private static let lead: Duration = .milliseconds(50)

    package static func run<Value>(
        for span: Duration, with fault: BenchFault?, _ load: (@escaping Ready) async throws -> Value
    ) async throws -> (figures: Value, fault: BenchFault.Record?) {
        guard let fault else { return (try await load { LiveRuntime().now.advanced(by: lead) }, nil) }
        let (starts, feed) = AsyncStream<Instant>.makeStream()
        async let record: BenchFault.Record? = {
            for await start in starts { return try await fault.strike(from: start, for: span) }
            return nil
        }()
        let figures = try await load {
            let start = LiveRuntime().now.advanced(by: lead)
            feed.yield(start)
            return start
        }
        feed.finish()
        return (figures, try await record)
    }
}
