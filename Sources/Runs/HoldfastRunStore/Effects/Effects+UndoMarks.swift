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

    /// - Throws: `wrongState` if the call that has started the run is undone.
    package func checkResumption(of run: String) async throws(RunError) {
        let first = try await runs.store.holding(run).entries(of: run, after: 0, limit: 1).first
        guard case .created(let request)? = first?.event, let call = request.startedIn?.key,
            let (starter, place) = AgentRuns.parts(call),
            let mark = try await runs.store.holding(starter).record(of: starter)?.undos[place.description],
            mark != .failed
        else { return }
        let undoer = mark == .byRun || mark == .byParent ? "its workflow" : "an operator"
        throw .wrongState("the run \(run) is a part of the effect \(call), which \(undoer) has undone: start a new run")
    }

    /// - Throws: `wrongState` if a copy of the first steps of a run would rely on an effect that is undone.
    func checkFork(of run: String, at step: Int) async throws(RunError) {
        let undone = try await completed(effects(of: run)).filter { effect in
            effect.place.step <= step && (effect.state == .undone || effect.undoMark == .begun)
        }
        guard let first = undone.last else { return }
        let undoer = first.undoMark == nil ? "another run" : "an operator"
        throw .wrongState(
            "the run \(run) cannot be forked after step \(step), because \(undoer) has undone its call "
                + "\(first.tool): fork it before step \(first.place.step), or start a new run")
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
