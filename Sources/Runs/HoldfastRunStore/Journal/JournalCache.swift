import Synchronization

/// The journals of the runs that a worker has executed and may get again. With it, a run that waits at each step reads
/// each entry once for each worker, and not once for each step.
package final class JournalCache: Sendable {
    package struct Journal: Sendable {
        var entries: [RunEntry] = []
        /// Their size in the store.
        var bytes: Int = 0
    }

    private struct State {
        /// Journals move from `recent` to `old` when that is half of the capacity, and the old ones are dropped.
        var recent: [String: Journal] = [:]
        var old: [String: Journal] = [:]
        var recentBytes: Int = 0
    }

    private static let capacity: Int = 64 << 20

    private let state: Mutex<State> = Mutex(State())

    package init() {}

    /// Reads a journal, and keeps it. The result is empty if the run does not exist.
    package func entries(of run: String, in store: RunStore) async throws(RunError) -> [RunEntry] {
        var journal: Journal = remove(run) ?? Journal()
        if let last = journal.entries.last {
            // The last known entry is read again. If it differs, the store has lost it, or the id was used again.
            let rest: Journal = try await store.journal(of: run, after: last.number - 1)
            if rest.entries.first == last {
                journal.entries += rest.entries.dropFirst()
                journal.bytes += rest.bytes
            } else {
                journal = try await store.journal(of: run)
            }
        } else {
            journal = try await store.journal(of: run)
        }
        keep(journal, of: run)
        return journal.entries
    }

    /// Zero if the journal is not kept.
    package func bytes(of run: String) -> Int { state.withLock { ($0.recent[run] ?? $0.old[run])?.bytes ?? 0 } }

    @discardableResult
    package func remove(_ run: String) -> Journal? {
        state.withLock { state in
            guard let journal = state.recent.removeValue(forKey: run) else { return state.old.removeValue(forKey: run) }
            state.recentBytes -= journal.bytes
            return journal
        }
    }

    private func keep(_ journal: Journal, of run: String) {
        guard journal.bytes <= Self.capacity / 2 else { return }
        state.withLock { state in
            if state.recentBytes + journal.bytes > Self.capacity / 2 { state = State(old: state.recent) }
            state.recentBytes += journal.bytes - (state.recent.updateValue(journal, forKey: run)?.bytes ?? 0)
        }
    }
}
