import HoldfastJobs
import HoldfastRedis
package import HoldfastRuntime
package import HoldfastValues

/// The record of a run: what the store keeps beside the journal.
package struct RunRecord: Sendable {
    /// The fields that it needs.
    static let names: [RunField] = [
        .status, .owned, .wakes, .agent, .created, .updated, .thread, .parent, .summary, .entries, .stop, .secrets,
        .trace, .streams, .kept, .first, .latest, .parked, .undos, .fork,
    ]
    static let fields: [RedisArgument] = names.map(\.argument)

    package let run: String
    package let status: RunStatus
    /// How many entries the workers of the run have written.
    package let owned: Int
    /// How often the run was woken.
    package let wakes: Int
    package let agent: String
    package let created: WallTime
    /// When the status last changed.
    let updated: WallTime
    package let thread: String?
    let parent: String?
    /// The first run of its ``RunChain``, if that is another one.
    let first: String?
    /// The newest run of the chain that this run has begun.
    let latest: String?
    /// See ``RunField/fork``.
    package let fork: String?
    let summary: JSONValue
    package let entries: Int
    /// Whether the run was asked to end.
    package let isCancelled: Bool
    /// Nil unless the run is parked.
    let obstacle: Obstacle.Kind?
    /// By the places of the calls.
    package let undos: [String: UndoMark]
    /// See ``RunStore/secrets(of:)``.
    let storedSecrets: String?
    /// See ``EmitLedger``. Nil if the run has no stream.
    let emitLedger: String?
    /// The activation that last let the run wait with a ``KeptExecution``.
    package let keptBy: String?
    /// The span that has started the run.
    package let trace: TraceCarrier?
    /// The ``RunJournal/token``, if the store has just created the run for this process to execute.
    package var token: Int64?

    package var isParked: Bool { obstacle != nil }

    /// The tokens of the run and of the runs that it started.
    var usage: TokenUsage {
        TokenUsage(input: Int(summary["input"]?.integer ?? 0), output: Int(summary["output"]?.integer ?? 0))
    }

    /// - Parameter reply: The values of ``fields``.
    init?(run: String, _ reply: RedisReply) {
        let values: [RedisReply] = reply.array ?? []
        guard values.count == Self.names.count else { return nil }
        self.init(run: run) { field in Self.names.firstIndex(of: field).flatMap { values[$0].text } }
    }

    init?(run: String, value: (RunField) -> String?) {
        guard let status = value(.status).flatMap(RunStatus.init(rawValue:)) else { return nil }
        func number(_ field: RunField) -> Int64 { value(field).flatMap { Int64($0) } ?? 0 }
        func text(_ field: RunField) -> String? { value(field).flatMap { $0.isEmpty ? nil : $0 } }
        self.run = run
        self.status = status
        owned = Int(number(.owned))
        wakes = Int(number(.wakes))
        agent = value(.agent) ?? ""
        created = WallTime(microseconds: number(.created))
        updated = WallTime(microseconds: number(.updated) * 1000)
        thread = text(.thread)
        parent = text(.parent)
        summary = text(.summary).flatMap { try? JSONValue(text: $0) } ?? .null
        entries = Int(number(.entries))
        isCancelled = text(.stop) != nil
        obstacle = text(.parked).flatMap { try? JSONValue(text: $0) }?[0]?.string.flatMap(Obstacle.Kind.init(rawValue:))
        undos = (text(.undos).flatMap { try? JSONValue(text: $0) }?.texts ?? [:]).compactMapValues(UndoMark.init)
        storedSecrets = text(.secrets)
        emitLedger = text(.streams)
        keptBy = text(.kept)
        first = text(.first)
        latest = text(.latest)
        fork = text(.fork)
        trace = text(.trace).flatMap { TraceCarrier(Array($0.utf8)) }
    }
}
