import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// A request that follows a run.
final class RunReader: Sendable {
    /// The most bytes of an answer's text that wait for a slow client. If there are more, they are dropped: the journal
    /// gets the whole answer.
    static let mostText = 64 << 10

    let id: Int
    private let run: WatchedRun
    private let strand: any Strand
    private let text = Mutex("")
    private let wakeUp = WakeUp()

    init(_ run: WatchedRun, id: Int, strand: any Strand) {
        self.run = run
        self.id = id
        self.strand = strand
    }

    deinit { run.leave(id) }

    /// Waits until there may be news, at most `limit` if there is one.
    /// - Returns: the pieces of the model's answer that arrived meanwhile.
    func next(atMost limit: Duration? = nil) async -> String {
        await wakeUp.wait(atMost: limit, strand)
        return text.withLock { text in
            defer { text = "" }
            return text
        }
    }

    /// The next entries after a number. None if there are none now.
    func entries(after number: Int) async throws(RunError) -> [SentEntry] { try await run.entries(after: number) }

    /// Whether the run has ended, with no entry after a number.
    func isOver(after number: Int) -> Bool { run.isOver(after: number) ?? false }

    func wake() { wakeUp.signal() }

    func add(_ piece: String) {
        text.withLock { text in
            if text.utf8.count + piece.utf8.count > Self.mostText { text = "" }
            text += piece
        }
        wakeUp.signal()
    }
}
