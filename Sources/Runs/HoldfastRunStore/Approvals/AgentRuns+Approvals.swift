import HoldfastJobs
import HoldfastRedis
public import HoldfastRuntime

extension AgentRuns {
    /// The open questions, which wait for a person. The oldest come first.
    ///
    /// - Parameter run: Limits the list to the questions of this run and of the runs below it.
    /// - Throws: ``RunError``
    public func approvals(of run: String? = nil, limit: Int = 100) async throws(RunError) -> [RunApproval] {
        if let recorder = ClientCall.recorder {
            let recorded = try await recorder.record("run.questions", ["run": .string(run ?? "")]) { _ in
                try await approvals(of: run, limit: limit).map(RecordedApproval.init)
            }
            return recorded.compactMap(\.approval)
        }
        if let run { return try await store.holding(run).approvals(of: latest(of: run), limit: limit) }
        let parts: [[RunApproval]] = try await store.partitions.gather { part throws(RunError) in
            try await part.approvals(of: nil, limit: limit)
        }
        return Array(parts.joined().sorted { $0.asked < $1.asked }.prefix(max(0, limit)))
    }

    /// Answers a question. Only the first answer counts; a repeat of the same answer is no error.
    ///
    /// If the question needs several ``RunQuestion/approvers``, it stays open until so many people have given the same
    /// answer. One denial is enough.
    ///
    /// - Parameter approval: ``RunApproval/id``.
    /// - Throws: ``RunError``: `notFound`; `wrongState` when somebody has given another answer, the question has
    ///   expired, or the run is over, and for a starter who may not approve; `invalid` for arguments that do not fit
    ///   the tool; `store`.
    public func decide(_ approval: String, _ decision: RunDecision) async throws(RunError) {
        try await decide(approval, asked: nil, decision)
    }

    /// Answers the question about a call that was asked at this time.
    ///
    /// - Parameters:
    ///   - approval: ``RunApproval/id``.
    ///   - time: ``RunApproval/asked``. With nil, the id alone says which question is meant.
    /// - Throws: the same as ``decide(_:_:)``, and `wrongState` when there is a later question.
    public func decide(
        _ approval: String, asked time: WallTime?, _ decision: RunDecision
    ) async throws(RunError) {
        if let recorder = ClientCall.recorder {
            let asked = time.map { JSONValue.integer($0.microseconds) } ?? .null
            return try await recorder.recordAct("run.decide", ["question": .string(approval), "asked": asked]) {
                try await decide(approval, asked: time, decision)
            }
        }
        _ = try await answer(approval, asked: time, decision, isNamed: !decision.by.isEmpty)
    }

    /// Splits the id of a question into run and place. The id of the run may contain colons.
    package static func parts(_ id: String) -> (run: String, place: CallPlace)? {
        let parts = id.split(separator: ":", omittingEmptySubsequences: false)
        let label = parts.suffix(2).joined(separator: ":").replacing(/\.[0-9]+$/, with: "")
        guard parts.count >= 3, let place = CallPlace(label) else { return nil }
        return (parts.dropLast(2).joined(separator: ":"), place)
    }
}

/// An open question as the result of a step.
private struct RecordedApproval: Codable {
    let run: String
    let asked: WallTime
    let event: JSONValue

    init(_ approval: RunApproval) {
        run = approval.run
        asked = approval.asked
        event = RunEvent.asked(approval.place, approval.question).json
    }

    var approval: RunApproval? {
        (try? RunEntry(number: 0, at: asked, kind: "asked", json: event)).flatMap { RunApproval($0, of: run) }
    }
}

extension RunStore {
    fileprivate func approvals(of run: String?, limit: Int) async throws(RunError) -> [RunApproval] {
        let places: [IndexPlace] =
            if let run { try await questionPlaces(of: run) } else {
                try await questionPlaces(from: 0, limit: max(0, limit)).0
            }
        return try await questions(places.prefix(max(0, limit)).map(\.id))
    }

    /// Stores an answer that has passed the question's rules.
    package func record(_ decision: RunDecision, about approval: String, asked time: WallTime) async throws(RunError) {
        guard let (run, place) = AgentRuns.parts(approval) else {
            throw .invalid("\(approval) is not the id of a question, which has the form RUN:STEP:INDEX")
        }
        let digest = RunNames.digest(decision.identity)
        let reply = try await write(RunScripts.decide) { sealer in
            RunScripts.Decide.arguments {
                switch $0 {
                case .id: RedisArgument(run)
                case .place: RedisArgument("\(place)")
                case .digest: RedisArgument(digest)
                case .data: sealer.entry(.decided(place, decision), of: run)
                case .askedAt: RedisArgument(time.microseconds)
                }
            }
        }
        switch reply.text {
        case "decided": return
        case "none": throw .notFound("there is no question \(approval): see 'holdfast agent approvals'")
        case "anew":
            throw .wrongState(
                "\(approval) is not the newest question about its call: read that one with 'holdfast agent approvals', "
                    + "and answer it")
        case "closed":
            throw try await refusal(
                ofEnded: run, otherwise: "the question \(approval) is closed: it has expired, or the run ended")
        case "over":
            throw try await refusal(
                ofEnded: run, otherwise: "the run \(run) is over and does not wait for an answer to \(approval)")
        case "other": throw .wrongState("somebody has already given another answer to \(approval)")
        default: throw .damaged("the store gave an unknown reply")
        }
    }
}
