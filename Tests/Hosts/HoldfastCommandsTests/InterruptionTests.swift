import Foundation
@testable import HoldfastCommands
import HoldfastRuntime
import Testing

@Suite("An interrupted command", .serialized)
struct InterruptionTests {
    struct Failure: Error {}

    /// Returns when both signals were delivered. With `kill`, one could arrive after the test and end the process.
    static func raiseTwice(_ number: Int32) {
        var (signals, before) = (sigset_t(), sigset_t())
        sigaddset(&signals, number)
        pthread_sigmask(SIG_UNBLOCK, &signals, &before)
        raise(number)
        raise(number)
        pthread_sigmask(SIG_SETMASK, &before, nil)
    }

    @Test(arguments: [SIGINT, SIGTERM])
    func isCancelledAndMayCleanUp(_ number: Int32) async throws {
        let (cleaned, cleaning) = AsyncStream<Void>.makeStream()
        await #expect(throws: CancellationError.self) {
            try await withInterruption {
                // As timeout(1) does; this must not end the process before it has cleaned up.
                Self.raiseTwice(number)
                do { try await LiveRuntime().sleep(for: .seconds(3600)) } catch { cleaning.finish() }
            }
        }
        for await _ in cleaned {}
    }

    @Test func withoutASignalTheBodyDecides() async throws {
        try await withInterruption {}
        await #expect(throws: Failure.self) { try await withInterruption { throw Failure() } }
    }
}
