import Glibc
public import HoldfastProcess
import Synchronization

/// Kills or freezes this process when it reaches a point for the n-th time. It reports that first.
public final class ProcessFault: Sendable {
    public let point: String
    private let signal: Signal
    private let visit: Int
    private let visits = Atomic<Int>(0)

    /// - Parameters:
    ///   - point: A name of ``Points``, or a script's name and a ``CallStage``: `take:answered`.
    ///   - visit: From 1.
    public init(at point: String, visit: Int, signal: Signal) {
        self.point = point
        self.visit = visit
        self.signal = signal
    }

    public func reach(_ point: String) {
        guard point == self.point, visits.add(1, ordering: .sequentiallyConsistent).newValue == visit else { return }
        Report(.fault, point).send()
        // A signal to this thread stops it immediately, and then ends or stops the whole process. Another thread could
        // receive a signal to the process, while this one goes on for a while.
        pthread_kill(pthread_self(), signal.rawValue)
    }
}

/// The points besides the calls of scripts.
public enum Points {
    /// The handler runs and has done nothing yet.
    public static let running = "running"
    /// The handler has done its effect, but the outcome is not recorded.
    public static let effected = "effected"
}
