import Foundation
import Glibc
package import HoldfastProcess
package import HoldfastRuntime

/// Stops or kills a process at a named point. The fault injector writes an order: a file named after the process and
/// the point. The first task of the process that reaches the point removes the file, and stops or kills the whole
/// process there.
package struct ChaosOrders: Sendable {
    package enum Order: String, Sendable { case stop, kill }

    private let directory: String

    /// - Parameter directory: An existing directory that only this run uses.
    package init(directory: String) { self.directory = directory }

    private func path(_ process: String, _ point: String) -> String { "\(directory)/\(process)@\(point)" }

    /// Leaves an order. Atomic: a half-written one is never seen.
    /// - Parameter details: Further words, for a point that needs them.
    func place(_ order: Order, for process: String, at point: String, details: [String] = []) -> Bool {
        let url = URL(fileURLWithPath: path(process, point))
        return (try? Data(([order.rawValue] + details).joined(separator: " ").utf8).write(to: url, options: .atomic))
            != nil
    }

    /// Takes an order back.
    /// - Returns: False when it has been taken already.
    func withdraw(for process: String, at point: String) -> Bool { unlink(path(process, point)) == 0 }

    func isPending(for process: String, at point: String) -> Bool { access(path(process, point), F_OK) == 0 }

    /// Whether a process of the run has the Python package, which alone comes to ``Points/inside``.
    var hasPython: Bool { access("\(directory)/python", F_OK) == 0 }

    /// The line of its code at which a process has last obeyed an order for ``Points/inside``.
    func lastPlace(of process: String) -> String? {
        try? String(contentsOfFile: path(process, "place"), encoding: .utf8)
    }

    /// Takes the order for this point if there is one, and obeys.
    func obey(as process: String, at point: String) {
        let path = path(process, point)
        guard access(path, F_OK) == 0, let text = try? String(contentsOfFile: path, encoding: .utf8),
            let order = Order(rawValue: text), unlink(path) == 0
        else { return }
        // To this thread, which so does not come to its next line; the kernel then stops or ends all others with it.
        // Sent to the process, the signal could be taken by another thread while this one goes on.
        raise(order == .stop ? SIGSTOP : SIGKILL)
    }
}

/// The live runtime, which also executes orders at named points.
package struct ChaosRuntime: LivenessRuntime {
    package var liveness: any LivenessLocks = LivenessFiles()
    private let live = LiveRuntime()
    private let orders: ChaosOrders
    private let process: String

    /// - Parameter process: The name of this process in the orders.
    package init(orders: ChaosOrders, process: String) {
        self.orders = orders
        self.process = process
    }

    package var now: Instant { live.now }
    package var wallTime: WallTime { live.wallTime }
    package func sleep(until deadline: Instant) async throws { try await live.sleep(until: deadline) }
    package func randomBits() -> UInt64 { live.randomBits() }
    package func reach(_ point: String) async { pass(point) }
    package func pass(_ point: String) { orders.obey(as: process, at: point) }
}
