import Foundation
import Glibc
package import HoldfastRuntime
import Synchronization

/// Appends events to a file, one line of JSON each. Every line is one write, so that written events survive when a
/// signal kills the writer.
///
/// A program does several things at once, but a process in a history does only one. So every running operation has its
/// own process number from the writer's range.
package final class HistoryWriter: Sendable {
    /// An operation in progress. Exactly one call of ``HistoryWriter/end(_:_:_:error:until:rounds:)`` must follow.
    package struct Operation: Sendable {
        let process: Int
        let f: String
        let value: HistoryValue
        let token: Int64?
    }

    private struct State {
        var index = 0
        var next: Int
        /// Numbers that are not in use, and since when.
        var free: [(process: Int, since: Instant)] = []
    }

    /// The ending of an empty file beside a history that lacks events.
    static let gapSuffix: String = ".incomplete"

    private final class File: Sendable {
        private let path: String
        private let descriptor: Int32

        init(_ path: String) throws(HistoryError) {
            descriptor = Glibc.open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o600)
            guard descriptor >= 0 else {
                throw HistoryError("cannot write \(path): \(String(cString: strerror(errno)))")
            }
            self.path = path
        }

        deinit { Glibc.close(descriptor) }

        /// A lost event could look like a violation, so the history is marked. An empty file still fits on a full disk.
        @Sendable func append(_ event: HistoryEvent) {
            guard let line = try? HistoryLine.encode(event) else { return }
            let written = line.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if written != line.count { mknod(path + gapSuffix, S_IFREG | 0o600, 0) }
        }
    }

    private let keep: @Sendable (HistoryEvent) -> Void
    private let client: String
    private let runtime: any Runtime
    private let state: Mutex<State>

    /// - Parameters:
    ///   - client: The name of this operating system's process.
    ///   - number: A different number for each writer of a run. The writer's process numbers begin at `number` times a
    ///     million.
    /// - Throws: ``HistoryError`` when the file cannot be opened for appending.
    package init(
        path: String, client: String, number: Int, runtime: any Runtime = LiveRuntime()
    ) throws(HistoryError) {
        keep = try File(path).append
        self.client = client
        self.runtime = runtime
        state = Mutex(State(next: number * 1_000_000))
    }

    /// A writer that gives its events to `keep` in place of a file.
    package init(client: String, number: Int, runtime: any Runtime, keep: @escaping @Sendable (HistoryEvent) -> Void) {
        self.keep = keep
        self.client = client
        self.runtime = runtime
        state = Mutex(State(next: number * 1_000_000))
    }

    /// Records the beginning of an operation. Call it before the operation can have any effect.
    package func begin(_ f: String, _ value: HistoryValue = .null, token: Int64? = nil) -> Operation {
        let now = runtime.now
        let operation = Operation(process: take(freeSince: now), f: f, value: value, token: token)
        write(operation, .invoke, value, at: now, token: token)
        return operation
    }

    /// Records the end of an operation. After `info`, its process number is not used again.
    package func end(
        _ operation: Operation, _ type: HistoryEvent.Kind, _ value: HistoryValue? = nil, error: String? = nil,
        until: Instant? = nil, rounds: Int? = nil
    ) {
        let now = runtime.now
        write(
            operation, type, value ?? operation.value, at: now, error: error, token: operation.token, until: until,
            rounds: rounds)
        guard type != .info else { return }
        state.withLock { $0.free.append((operation.process, now)) }
    }

    /// Records a complete operation at its end.
    /// - Parameter began: The time of the beginning, or earlier. A later time could make a correct operation look like
    ///   a violation.
    package func record(
        _ f: String, _ asked: HistoryValue, began: Instant, _ type: HistoryEvent.Kind, _ value: HistoryValue,
        error: String? = nil, until: Instant? = nil, rounds: Int? = nil
    ) {
        let operation = Operation(process: take(freeSince: began), f: f, value: asked, token: nil)
        write(operation, .invoke, asked, at: began)
        end(operation, type, value, error: error, until: until, rounds: rounds)
    }

    /// Records an observation by a process that is not a client.
    /// - Parameter time: The time of the observation, if it is not the current time.
    package func note(
        _ process: HistoryProcess, _ f: String, _ value: HistoryValue, at time: Instant? = nil, error: String? = nil
    ) {
        append(
            HistoryEvent(
                time: (time ?? runtime.now).nanoseconds, process: process, type: .info, f: f, value: value,
                error: error,
                client: client))
    }

    private func take(freeSince began: Instant) -> Int {
        state.withLock { state in
            if let index = state.free.firstIndex(where: { $0.since <= began }) {
                return state.free.remove(at: index).process
            }
            defer { state.next += 1 }
            return state.next
        }
    }

    private func write(
        _ operation: Operation, _ type: HistoryEvent.Kind, _ value: HistoryValue, at time: Instant,
        error: String? = nil, token: Int64? = nil, until: Instant? = nil, rounds: Int? = nil
    ) {
        append(
            HistoryEvent(
                time: time.nanoseconds, process: .client(operation.process), type: type, f: operation.f, value: value,
                error: error, token: token, until: until?.nanoseconds, rounds: rounds, client: client))
    }

    private func append(_ event: HistoryEvent) {
        state.withLock { state in
            var event = event
            event.index = state.index
            state.index += 1
            keep(event)
        }
    }
}
