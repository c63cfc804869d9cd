import Dispatch
import Synchronization

/// Lines that another thread writes, so that a reader who pauses does not stop a worker from renewing its leases.
final class OutputBacklog: TextOutputStream, Sendable {
    static let standard: OutputBacklog = OutputBacklog(.standard)
    static let error: OutputBacklog = OutputBacklog(.error)

    /// Lines are dropped while so many bytes wait.
    private static let limit: Int = 64 << 20

    private struct State {
        var text: String = ""
        var dropped: Int = 0
    }

    private let output: Output
    private let queue: DispatchQueue = DispatchQueue(label: "holdfast.output")
    private let state: Mutex<State> = Mutex(State())

    private init(_ output: Output) { self.output = output }

    /// Takes a line with its line feed, and returns at once. A full disk drops the line.
    func write(_ line: String) {
        let isFirst: Bool = state.withLock { state in
            let isFirst: Bool = state.text.isEmpty
            if state.text.utf8.count < Self.limit { state.text += line } else { state.dropped += 1 }
            return isFirst
        }
        if isFirst { queue.async { self.flush() } }
    }

    /// Blocks until all lines are written.
    func drain() { queue.sync {} }

    private func flush() {
        let taken: State = state.withLock { exchange(&$0, with: State()) }
        try? output.write(taken.text)
        if taken.dropped > 0 {
            try? Output.error.line(
                "holdfast: \(taken.dropped.counted("line")) left out, because nobody read them in time")
        }
    }
}
