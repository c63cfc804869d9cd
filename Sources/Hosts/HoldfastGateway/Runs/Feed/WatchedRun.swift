import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// A run that somebody follows: one subscription and the end of its journal, for all its readers.
final class WatchedRun: Sendable {
    private struct State {
        var readers: [Int: Reader] = [:]
        var joined = 0
        /// Nil until the subscription stands: an entry before it would be missed.
        var tail: JournalTail?
        /// Why there will be no more news.
        var failure: RunError?
        var listener: OwnedTask?
    }

    private struct Reader {
        weak var object: RunReader?
        var wantsText: Bool
    }

    /// How much a reader that is behind gets at a time. Only its client's pace decides how long it is kept.
    private static let catchUpBytes = 64 << 10

    let run: String
    private let runs: AgentRuns
    private let state = Mutex(State())
    private let onEnd: @Sendable (ObjectIdentifier) -> Void

    init(_ run: String, _ runs: AgentRuns, onEnd: @escaping @Sendable (ObjectIdentifier) -> Void) {
        self.run = run
        self.runs = runs
        self.onEnd = onEnd
    }

    // Nobody follows the run any more. This also ends the subscription.
    deinit { onEnd(ObjectIdentifier(self)) }

    /// - Parameter subscribe: Gets the client of the run's partition.
    func listen(_ subscribe: @escaping @Sendable (RedisClient) -> AsyncStream<RedisSubscriber.Event>?) {
        let listener = runs.client.runtime.own(on: runs.client.strand.executor) { [weak self, runs, run] in
            var partition: RedisClient? = try? await runs.partition(of: run)
            while partition == nil, (try? await runs.client.runtime.sleep(for: .seconds(1))) != nil {
                partition = try? await runs.partition(of: run)
            }
            guard let events = partition.flatMap(subscribe) else { return }
            for await event in events { await self?.receive(event) }
            // The channel was refused. Readers get what there is now, and the rest with each beat.
            if !Task.isCancelled { try? await self?.look() }
        }
        state.withLock { $0.listener = listener }
    }

    func join(wantsText: Bool) -> RunReader {
        state.withLock { state in
            state.joined += 1
            let reader = RunReader(self, id: state.joined, strand: runs.client.strand)
            state.readers[reader.id] = Reader(object: reader, wantsText: wantsText)
            if state.tail != nil { reader.wake() }
            return reader
        }
    }

    func leave(_ id: Int) { _ = state.withLock { $0.readers.removeValue(forKey: id) } }

    /// The entries after a number, from memory if they are there. None if there are none now.
    func entries(after number: Int) async throws(RunError) -> [SentEntry] {
        let (tail, failure) = state.withLock { ($0.tail, $0.failure) }
        if let failure { throw failure }
        guard let tail else { return [] }
        if let news = tail.entries(after: number) { return Array(news) }
        return try await runs.page(
            of: run, after: number, limit: JournalTail.mostEntries, bytes: Self.catchUpBytes
        ).entries
    }

    /// Whether the run has ended, with no entry after a number. Nil if that is not known yet.
    func isOver(after number: Int) -> Bool? {
        state.withLock { state in state.tail.map { $0.isOver && $0.last <= number } }
    }

    /// Reads the entries that are new, for all readers.
    /// - Throws: `RunError` if the store fails.
    func look() async throws(RunError) {
        do throws(RunError) {
            guard let known = state.withLock({ $0.tail?.last }) else {
                let newest = try await runs.newest(of: run, limit: AgentRuns.chunk).map(SentEntry.init)
                return add(newest)
            }
            var (news, isLast) = try await runs.page(
                of: run, after: known, limit: JournalTail.mostEntries, bytes: JournalTail.mostBytes)
            while let last = news.last?.number {
                add(news)
                if isLast { return }
                (news, isLast) = try await runs.page(
                    of: run, after: last, limit: JournalTail.mostEntries, bytes: JournalTail.mostBytes)
            }
        } catch {
            if case .store = error { throw error }
            state.withLock { $0.failure = error }
            wake()
        }
    }

    private func add(_ news: [SentEntry]) {
        state.withLock { if $0.tail?.append(news) == nil { $0.tail = JournalTail(news) } }
        wake()
    }

    func wake() { for reader in readers(where: { _ in true }) { reader.wake() } }

    private func receive(_ event: RedisSubscriber.Event) async {
        switch event {
        case .interrupted: return
        case .message(let bytes):
            switch RunSignal(bytes, of: run, runs.store.first.cipher) {
            case .news: break
            case .streamed(let entries):
                let text: String = entries.compactMap(\.answerText).joined()
                if !text.isEmpty { for reader in readers(where: \.wantsText) { reader.add(text) } }
                return
            case .delay: return
            }
        default: break
        }
        // Nobody announces this again.
        while !Task.isCancelled, (try? await look()) == nil { try? await runs.client.runtime.sleep(for: .seconds(1)) }
    }

    private func readers(where isWanted: (Reader) -> Bool) -> [RunReader] {
        state.withLock { $0.readers.values.filter(isWanted) }.compactMap(\.object)
    }
}
