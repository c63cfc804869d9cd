import Dispatch
import Synchronization

/// Lines that another thread writes, so that a reader who pauses does not stop a worker, a pool or a scheduler.
package final class OutputBacklog: TextOutputStream, Sendable {
    package static let standard: OutputBacklog = OutputBacklog(.standard)
    package static let error: OutputBacklog = OutputBacklog(.error)

    /// Lines are dropped while so many bytes wait.
    private static let limit: Int = 64 << 20

    private struct State {
        var lines: [String] = []
        var bytes: Int = 0
        var dropped: Int = 0
    }

    private let output: Output
    private let queue: DispatchQueue = DispatchQueue(label: "holdfast.output")
    private let state: Mutex<State> = Mutex(State())

    private init(_ output: Output) { self.output = output }

    /// Takes a line with its line feed, and returns at once. A full disk drops the line.
    package func write(_ line: String) {
        let isFirst: Bool = state.withLock { state in
            guard state.bytes < Self.limit else {
                state.dropped += 1
                return false
            }
            state.lines.append(line)
            state.bytes += line.utf8.count
            return state.lines.count == 1
        }
        if isFirst { queue.async { self.flush() } }
    }

    /// Takes a value as one line of JSON.
    package func write(json value: some Encodable) { if let text = try? Output.compact(value) { write(text + "\n") } }

    /// Blocks until all lines are written.
    package func drain() { queue.sync {} }

    private func flush() {
        let taken: State = state.withLock { exchange(&$0, with: State()) }
        // One by one, so that other writers of the same pipe do not tear a line.
        for line in taken.lines { try? output.write(line) }
        if taken.dropped > 0 {
            try? Output.error.line(
                "holdfast: \(taken.dropped.counted("line")) left out, because nobody read them in time")
        }
    }
}
