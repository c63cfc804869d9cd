import HoldfastRedis

/// An operator's rewind, which holds only for the journal from which it was taken.
package struct RewindOrder: Sendable {
    let event: RunEvent
    let entries: Int
    /// The open questions about the steps that it sets aside.
    let questions: [CallPlace]
}

/// Reads the ways out of parked runs.
extension AgentRuns {
    /// So many events may follow the entry with which a worker has left a run, before the whole journal is read.
    private static let entriesAfterParking = 20

    /// Nil unless the run is parked, or has failed in a caller's process for a reason that would have parked it.
    package func recovery(of run: String) async throws(RunError) -> RunRecovery? {
        guard let record = try await store.holding(run).record(of: run) else { return nil }
        guard record.status == .failed || record.obstacle != nil else { return nil }
        if let obstacle = record.obstacle, obstacle != .code { return RunRecovery(at: obstacle) }
        var newest = try await newest(of: run, limit: Self.entriesAfterParking)
        if !newest.contains(where: \.event.isOfWorker) { newest = try await entries(of: run) }
        var recovery = newest.offeredRecovery ?? record.obstacle.map(RunRecovery.init(at:))
        recovery?.canCancel = !record.status.isOver
        return recovery
    }

    /// Why an ended run cannot be resumed; nil if it can.
    package func obstacleToResuming(_ run: String) async throws(RunError) -> String? {
        let record = try await store.holding(run).record(of: run)
        if let fork = record?.fork { return Self.advice(on: run, forkedAs: fork) }
        switch try await entries(of: run).undoProgress {
        case .finished:
            return "the steps of the run \(run) were undone or cleaned up, so it cannot go on: start a new run"
        case .unfinished: return nil
        case .notBegun: return record?.status.isOver == true ? try await obstacleAbove(run) : nil
        }
    }

    /// Why a child must not go forward: nobody would undo or list its effects.
    package func obstacleAbove(_ run: String) async throws(RunError) -> String? {
        var below = run
        while let parent = try await store.holding(below).record(of: below)?.parent {
            if try await store.holding(parent).entries(of: parent).undoProgress != .notBegun {
                return "the run \(run) belongs to the run \(parent), which undoes its steps: start a new run"
            }
            below = parent
        }
        return nil
    }

    package static func advice(on run: String, forkedAs fork: String) -> String {
        "the run \(run) cannot go on, because its fork \(fork) has replaced it"
    }

    /// - Throws: `wrongState` if the run offers no rewind.
    package func rewindOrder(for run: String, by: String) async throws(RunError) -> RewindOrder {
        let entries = try await entries(of: run)
        guard let rewind = entries.offeredRecovery?.rewind else {
            throw .wrongState("the run \(run) offers no rewind: 'holdfast agent show' says what it waits for")
        }
        let questions = CallTable(entries).openQuestions.filter(Set(rewind.steps).contains)
        return RewindOrder(event: .rewound(rewind, by: by), entries: entries.last?.number ?? 0, questions: questions)
    }
}

extension RunStore {
    /// The error for a run that has ended. It names the fork that has replaced the run, or else says `otherwise`.
    package func refusal(ofEnded run: String, otherwise: String) async throws(RunError) -> RunError {
        let fork = try await record(of: latest(of: run))?.fork
        return .wrongState(fork.map { AgentRuns.advice(on: run, forkedAs: $0) } ?? otherwise)
    }
}

extension [RunEntry] {
    /// That of the last worker, unless somebody has acted on it since.
    fileprivate var offeredRecovery: RunRecovery? {
        last { entry in
            switch entry.event {
            case .sent, .requested, .said, .decided: false
            default: true
            }
        }?.recovery
    }
}
