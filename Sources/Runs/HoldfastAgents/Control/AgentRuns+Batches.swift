/// The result of a change of many runs.
package struct RunBatch: Sendable {
    package enum Action: String, Sendable, CaseIterable {
        case `continue`, cancel, delete

        /// The runs that it can change.
        package var statuses: Set<RunStatus> {
            switch self {
            case .continue: [.failed, .stopped, .cancelled]
            case .cancel: Set(RunStatus.allCases.filter { !$0.isOver })
            case .delete: Set(RunStatus.allCases.filter(\.isOver))
            }
        }
    }

    package static let mostRuns: Int = 1000

    package var done: [String] = []
    package var refused: [(run: String, reason: String)] = []
    /// Where the next batch of a filter begins. Nil after the last one.
    package var next: String?

    package init() {}
}

extension AgentRuns {
    /// Changes each of these runs that can be changed.
    /// - Throws: ``RunError`` if the store fails. Some runs may have been changed.
    package func apply(_ action: RunBatch.Action, to ids: [String], by: String) async throws(RunError) -> RunBatch {
        var batch: RunBatch = RunBatch()
        // One after the other, because the order decides which run of a thread continues.
        for id in ids {
            do throws(RunError) {
                switch action {
                case .continue: try await reopen(id, by: by)
                case .cancel:
                    if try await !cancel(id, by: by) {
                        throw try await store.holding(id).refusal(ofEnded: id, otherwise: "the run \(id) is over")
                    }
                case .delete: try await delete(id)
                }
                batch.done.append(id)
            } catch {
                if case .store = error { throw error }
                batch.refused.append((id, error.description))
            }
        }
        return batch
    }

    /// Changes the next ``RunBatch/mostRuns`` runs that match. A run that changes moves to the beginning of the list,
    /// so one that fails again at once is not continued twice.
    package func apply(
        _ action: RunBatch.Action, matching filter: RunFilter, before: String?, by: String
    ) async throws(RunError) -> RunBatch {
        guard let filter = filter.narrowed(to: action) else { return RunBatch() }
        let page: RunPage = try await find(filter, before: before, limit: RunBatch.mostRuns)
        var batch: RunBatch = try await apply(action, to: page.runs.reversed().map(\.info.id), by: by)
        batch.next = page.next
        return batch
    }
}

extension RunFilter {
    /// The matches that an action can change. Nil if there can be none.
    package func narrowed(to action: RunBatch.Action) -> RunFilter? {
        var filter: RunFilter = self
        // Somebody has decided that a cancelled run must end, so it is only continued if the filter asks for it.
        let wanted: Set<RunStatus> = action == .continue ? [.failed, .stopped] : action.statuses
        filter.statuses = statuses.isEmpty ? wanted : statuses.intersection(action.statuses)
        return filter.statuses.isEmpty ? nil : filter
    }
}
