import Foundation
import HoldfastProcess
import HoldfastRuntime

extension Fixture {
    /// Runs a shell script under a lease that it does not renew, ends it at SIGUSR1, and says how it has ended. At
    /// SIGUSR2 it makes the lease short and stands still.
    static func hold(_ arguments: [String]) async throws {
        guard arguments.count == 3, let milliseconds = Int(arguments[0]), let grace = Int(arguments[1]) else { exit(2) }
        let words = ["sh", "-c", arguments[2]].map { Array($0.utf8) }
        let (losses, loss) = AsyncStream<Void>.makeStream()
        let handler = try SignalHandler(Signal(rawValue: SIGUSR1)) { loss.finish() }
        let (stalls, stall) = AsyncStream<Void>.makeStream()
        let stallHandler = try SignalHandler(Signal(rawValue: SIGUSR2)) { stall.yield() }
        let process = try await LeasedProcess.start(
            words, until: LiveRuntime().now.advanced(by: .milliseconds(milliseconds)), killAfter: .milliseconds(grace))
        let stalling = Task {
            for await _ in stalls {
                process.mayRun(until: LiveRuntime().now.advanced(by: .milliseconds(200)))
                raise(SIGSTOP)
            }
        }
        let status = try await withThrowingTaskGroup(of: ExitStatus?.self) { group in
            group.addTask { try await process.waitUnlessCancelled() }
            group.addTask {
                for await _ in losses {}
                return Task.isCancelled ? nil : await process.terminate()
            }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
        stalling.cancel()
        stallHandler.remove()
        handler.remove()
        print("ended: \(status.map { "\($0)" } ?? "?")")
    }
}
