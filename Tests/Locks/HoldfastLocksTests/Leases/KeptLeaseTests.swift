import Testing

@testable import HoldfastLocks

@Suite(.timeLimit(.minutes(1))) struct KeptLeaseTests {
    @Test(arguments: [(2, 2), (60, 10)])
    func itsTTLFitsTheCluster(_ maximum: Int, _ ttl: Int) async throws {
        try await withLockCluster(nodes: 1, maximumTTL: .seconds(maximum)) { _, locks in
            let kept = try await KeptLease([try LockName("order")], on: locks, as: "call", wait: .upTo(.ample))
            #expect(kept.lease.request.ttl == .seconds(ttl))
            await kept.release()
        }
    }
}
