import HoldfastJobs
import HoldfastRedis
package import HoldfastRuntime
import HoldfastValues

/// The rules for who may answer a question, and with what.
extension AgentRuns {
    /// Answers a question, like ``decide(_:asked:_:)``.
    /// - Parameter isOperator: Whether the person may permit a call against a switch or beyond a cap.
    /// - Parameter isNamed: Whether a token or the program names the person. A user's login name does not count.
    /// - Returns: how many more people must give the same answer. With 0 the run continues.
    package func answer(
        _ id: String, asked time: WallTime?, _ decision: RunDecision, isOperator: Bool = true, isNamed: Bool = false
    ) async throws(RunError) -> Int {
        let run: String = Self.run(ofCall: id) ?? id
        let missing: Int = try await store.holding(run).answer(
            id, asked: time, decision, isOperator: isOperator, isNamed: isNamed)
        let verdict: String = decision.members["verdict"]?.string ?? ""
        Audit.record(.answer, run: run, by: decision.by, ["question": id, "verdict": verdict])
        return missing
    }
}

extension RunStore {
    fileprivate func answer(
        _ id: String, asked time: WallTime?, _ decision: RunDecision, isOperator: Bool, isNamed: Bool
    ) async throws(RunError) -> Int {
        var question: RunApproval? = try await questions([id]).first
        if question == nil, let run = AgentRuns.run(ofCall: id) {
            try await restore(run)
            question = try await questions([id]).first
        }
        // The store refuses the answer to a question that does not exist, or is not the newest, and says why.
        guard let approval = question else {
            try await record(decision, about: id, asked: time ?? WallTime(microseconds: 0))
            return 0
        }
        var decision: RunDecision = decision
        let isCurrent: Bool = time.map { $0 == approval.asked } ?? (id == approval.id)
        if isCurrent, !decision.isDenial {
            guard isOperator || !approval.question.isForOperator else {
                throw .wrongState(
                    "a switch, a cap or a read has stopped \(id), so only a token with the scope effects permits it")
            }
            try approval.question.check(decision.verdict)
            try await checkApprover(decision.by, of: approval, isNamed: isNamed)
            if approval.question.approvers > 1, let votes = try await vote(decision, on: approval) {
                let names: [String] = votes.filter { $0.verdict == decision.verdict }.map(\.by)
                if names.count < approval.question.approvers { return approval.question.approvers - names.count }
                decision.by = names.joined(separator: " and ")
            }
        }
        // The rules were those of this question, so the answer must not count for a later one.
        try await record(decision, about: id, asked: isCurrent ? approval.asked : WallTime(microseconds: 0))
        return 0
    }

    private func checkApprover(_ name: String, of approval: RunApproval, isNamed: Bool) async throws(RunError) {
        let question: RunQuestion = approval.question
        let refusesStarter = question.refusesStarter(isNamed: isNamed)
        guard refusesStarter || question.approvers > 1 else { return }
        guard !name.isEmpty else { throw .invalid("the answer to \(approval.id) needs the name of the person") }
        guard refusesStarter else { return }
        guard case .created(let request)? = try await entries(of: approval.run, limit: 1).first?.event else {
            throw .damaged("the journal does not begin with a request")
        }
        if request.startedBy?.lowercased() == name.lowercased() {
            throw .wrongState(
                "\(name) has started the run \(approval.run), so another person must approve this call, unless its "
                    + "tool has 'starter_may_approve: true'")
        }
    }

    /// - Returns: all votes on the question. Nil if it is not open.
    private func vote(_ decision: RunDecision, on approval: RunApproval) async throws(RunError) -> [RunDecision]? {
        let reply: RedisReply = try await write(AgentRuns.voteScript) {
            [
                RedisArgument(approval.run), RedisArgument("\(approval.place)"), approval.votesField,
                RedisArgument(decision.by.lowercased()), $0.entry(.decided(approval.place, decision), of: approval.run),
                RedisArgument(approval.asked.microseconds),
            ]
        }
        return reply.text == "closed" ? nil : try votes(in: reply, of: approval.run)
    }

    /// - Parameter reply: The value of ``RunApproval/votesField``.
    func votes(in reply: RedisReply, of run: String) throws(RunError) -> [RunDecision] {
        let stored: [String: String] = reply.bytes.flatMap { try? JSONValue(bytes: $0) }?.texts ?? [:]
        var votes: [RunDecision] = []
        for (_, data) in stored.sorted(by: { $0.key < $1.key }) {
            let clear: [UInt8] = try cipher.open(entry: Array(data.utf8), "decided", of: run)
            guard let json = try? JSONValue(bytes: clear),
                case .decided(_, let decision)? = try? RunEvent(kind: "decided", json: json)
            else { continue }
            votes.append(decision)
        }
        return votes
    }
}

extension AgentRuns {
    static let voteScript: RedisScript = RedisScript(
        ofRuns: "agent.vote", parameters: "id place votesField person data askedAt",
        contract: """
            Records a person's answer to a question that several people must agree on. It replaces the person's earlier
            one.

            - ARGV: prefix; id; the call's place; the field for the votes; the person; data of the answer; when the
              question was asked (microseconds).
            - Returns: all answers by their persons, in JSON; `closed` if this question takes no answer any more, which
              then stays so.
            Atomic: of two people who answer at the same time, the second sees the vote of the first.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + Lua.prelude.source + """
            local run, place = $runKey.run($arg.id), $arg.place
            if field(run, 'ask:' .. place) ~= 'open' then return 'closed' end
            local number = field(run, 'asked:' .. place) .. '-0'
            local entry = call('XRANGE', $runKey.journal($arg.id), number, number)[1]
            if not entry or entry[2][4] ~= $arg.askedAt then return 'closed' end
            local ends = cjson.decode(entry[2][6]).expires
            if type(ends) == 'number' and ends <= SEC * 1000000 + USEC then return 'closed' end
            local votes = cjson.decode(call('HGET', run, $arg.votesField) or '{}')
            votes[$arg.person] = $arg.data
            votes = cjson.encode(votes)
            call('HSET', run, $arg.votesField, votes)
            return votes
            """
    ).durable
}

extension RunApproval {
    /// The field of the run's record with the votes. A later question about the same call begins without any.
    var votesField: RedisArgument { RedisArgument("votes:\(place):\(asked.microseconds)") }
}

extension RunDecision {
    fileprivate var isDenial: Bool { if case .deny = verdict { true } else { false } }
}
