import HoldfastJobs
import HoldfastRedis

/// An effect's own run records its undo.
extension Effects {
    private enum Mark: String, ScriptParameter {
        case id, place, mark
    }

    static let markScript = RedisScript(
        ofRuns: "effects.mark",
        contract: """
            Sets the mark of an effect, unless its run is gone.

            - ARGV: prefix; `Mark`.
            - `Mark`:
              - id, place.
              - mark: an `UndoMark`.
            - Returns: nothing.
            Atomic: of two plans, the slower one does not take `done` back.
            """,
        ArchiveGate.lua + RunLua.prelude + """
            \(Mark.lua)
            local question = missing('run', id)
            if question then return question end
            local marks = decode(field(run(id), $run.undos))
            if call('EXISTS', run(id)) == 0 or marks[place] == '\(UndoMark.done.rawValue)' then return end
            marks[place] = mark
            call('HSET', run(id), $run.undos, cjson.encode(marks))
            """)

    package func mark(_ place: CallPlace, of run: String, as mark: UndoMark) async throws(RunError) {
        let arguments = Mark.arguments {
            switch $0 {
            case .id: RedisArgument(run)
            case .place: RedisArgument(place.description)
            case .mark: RedisArgument(mark.rawValue)
            }
        }
        _ = try await runs.store.holding(run).callGated(Self.markScript, arguments)
    }

    /// The effects of a run that an operator has undone, or has tried to undo.
    package func withUndos(in run: String) async throws(RunError) -> [RecordedEffect] {
        let undoable = try await effects(of: run).filter(\.hasUndo)
        return try await completed(undoable).filter { $0.undoMark != nil }
    }

    /// These runs have the arguments and the results of the run's effects, so they are deleted with it.
    package func undoRuns(of run: String) async throws(RunError) -> [RunInfo] {
        guard try await runs.store.holding(run).record(of: run)?.undos.isEmpty == false else { return [] }
        return try await runs.listed(withUndos(in: run).map(\.undoRun)).map(\.info)
    }

}

extension PartitionedRunStore {
    /// Whether the workflow of a call undoes it. This asks no archive, because live runs must not need one. A start
    /// that it misses for that stays listed as ``UnfinishedWork``.
    /// - Parameter call: Its idempotency key.
    package func isUndoneByRun(_ call: String) async throws(RunError) -> Bool {
        guard let (run, place) = AgentRuns.parts(call) else { return false }
        let records = try await partitions.gather { part throws(RunError) in try await part.storedRecord(of: run) }
        return records.contains { [.byRun, .byParent].contains($0?.undos[place.description]) }
    }
}
