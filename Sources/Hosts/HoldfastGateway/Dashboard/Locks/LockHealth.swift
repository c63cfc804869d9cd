import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// What the lock nodes say about themselves and their locks. Many readers at once cost the nodes one examination every
/// few seconds.
final class LockHealth: Sendable {
    struct Report: Sendable {
        /// Nil if the store is the lock node, because other rules hold for it.
        var diagnosis: Diagnosis?
        var held: HeldLocks
        var at: Instant
    }

    /// The most names of locks, and the most waiters, on the page.
    static let mostLocks = 200
    private static let freshness = Duration.seconds(3)

    private let configuration: LockClusterConfiguration?
    private let transport: any ByteTransport
    private let runtime: any Runtime
    private let report = Mutex<Report?>(nil)

    init(_ locks: LockCluster?, _ transport: any ByteTransport, _ runtime: any Runtime) {
        configuration = locks?.configuration
        self.transport = transport
        self.runtime = runtime
    }

    /// - Returns: nil on a gateway without lock nodes.
    func read() async throws -> Report? {
        guard let configuration else { return nil }
        if let known = report.withLock({ $0 }), known.at.duration(to: runtime.now) < Self.freshness { return known }
        async let diagnosis: Diagnosis? =
            configuration.isStore ? nil : LockCluster.diagnose(configuration, transport: transport, runtime: runtime)
        let held = try await LockCluster.held(
            configuration, limit: Self.mostLocks, transport: transport, runtime: runtime)
        let fresh = Report(diagnosis: try await diagnosis, held: held, at: runtime.now)
        report.withLock { $0 = fresh }
        return fresh
    }

    /// Makes the next reader ask the nodes, so that an operator sees the change that they have made.
    func invalidate() { report.withLock { $0 = nil } }
}
