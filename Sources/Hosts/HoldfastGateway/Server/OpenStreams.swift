import HTTPTypes
import HoldfastRuntime
import NIOCore
import Synchronization

/// The event streams and sockets that are open now.
///
/// It ends those whose token is no longer valid, and those whose client does not read.
final class OpenStreams: Sendable {
    private struct Entry {
        var tokens: [AccessToken]
        var channel: any Channel
        /// Writes that the client has not read yet.
        var writes = 0
        /// When the client began to be slow.
        var writingSince: Instant?
    }

    private struct State {
        var entries: [Int: Entry] = [:]
        var opened = 0
    }

    private let state = Mutex(State())
    private let limit: Int
    private let runtime: any Runtime

    init(limit: Int, runtime: any Runtime) {
        self.limit = limit
        self.runtime = runtime
    }

    /// A place among the open streams. It is free again when this object is gone.
    final class Place: Sendable {
        private let streams: OpenStreams
        private let id: Int

        fileprivate init(_ streams: OpenStreams, id: Int) {
            self.streams = streams
            self.id = id
        }

        deinit { _ = streams.state.withLock { $0.entries.removeValue(forKey: id) } }

        /// Runs a write that waits until the client has read enough.
        func writing(_ write: () async throws -> Void) async throws {
            streams.change(id) { entry, now in
                entry.writes += 1
                if entry.writes == 1 { entry.writingSince = now }
            }
            defer {
                // Whoever reads one of several texts is not slow.
                streams.change(id) { entry, now in
                    entry.writes -= 1
                    entry.writingSince = entry.writes == 0 ? nil : now
                }
            }
            try await write()
        }
    }

    private func change(_ id: Int, _ change: (inout Entry, Instant) -> Void) {
        let now = runtime.now
        state.withLock { state in
            guard var entry = state.entries[id] else { return }
            change(&entry, now)
            state.entries[id] = entry
        }
    }

    /// - Throws: a refusal when too many streams are open.
    func open(for call: Call) throws(Refusal) -> Place {
        let id = state.withLock { state -> Int? in
            guard state.entries.count < limit else { return nil }
            state.opened += 1
            state.entries[state.opened] = Entry(tokens: call.caller.tokens, channel: call.channel)
            return state.opened
        }
        guard let id else {
            throw Refusal(
                .serviceUnavailable, "streams", "\(limit) streams are open, which is the limit: try again later",
                retryAfter: .seconds(10))
        }
        return Place(self, id: id)
    }

    /// Closes the connections of streams that may not go on.
    func sweep(_ tokens: AccessTokens?, slowestRead: Duration) {
        let now = runtime.now
        let ended = state.withLock { state in
            state.entries.values.filter { entry in
                if let tokens, !entry.tokens.allSatisfy(tokens.contains) { return true }
                return entry.writingSince.map { $0.duration(to: now) > slowestRead } ?? false
            }
        }
        for entry in ended { entry.channel.close(promise: nil) }
    }

    /// Closes the connections of all streams.
    func end() { for entry in state.withLock({ Array($0.entries.values) }) { entry.channel.close(promise: nil) } }
}
