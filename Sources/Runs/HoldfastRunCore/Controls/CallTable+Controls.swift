/// The part of a question that comes from a switch, a cap, a strict read or a bug in an approved call.
package struct ControlQuestion: Sendable, Hashable {
    /// The switch or the cap that an approval sets aside for this call.
    var waives: String?
    /// The rows that an approval allows.
    var rows: RowCounts?
    var reads: ReadWaiver?
    /// Whether a bug has rolled the call back.
    var isDefect = false

    /// Whether no attempt of the call has had an effect.
    var followsRollback: Bool { rows != nil || reads != nil || isDefect }

    var json: JSONValue {
        var members: [String: JSONValue] = [
            "waives": waives.map(JSONValue.string) ?? .null, "rows": rows?.json ?? .null,
        ]
        members["reads"] = reads?.json
        if isDefect { members["defect"] = true }
        return .object(members)
    }
}

extension ControlQuestion {
    init(stored json: JSONValue) {
        self.init(waives: json["waives"]?.string, rows: json.given("rows").map(RowCounts.init))
        reads = json.given("reads").map(ReadWaiver.init(stored:))
        isDefect = json["defect"] == true
    }
}

/// The rule that no effect begins against a switch or beyond a cap. It has no effects itself.
extension CallTable {
    package enum ControlRuling: Sendable {
        /// The attempt may begin once it has these shares.
        case begin([CapClaim], RowCheck?)
        case hold(reason: String)
        /// A question, or the end of the call.
        case record(JournalEvent)
    }

    private static let askingSwitch: String = "switch"

    /// Judges the next attempt of a call with an effect.
    package func ruling(
        of controls: EffectControls, on index: Int, _ order: CallOrder, in request: RunRequest
    ) -> ControlRuling {
        // A framework's memory is no effect.
        guard !isOrderedByOperator(in: request), !isBookkeeping(index) else { return .begin([], nil) }
        func applies(_ scope: EffectScope) -> Bool {
            // The effects of a child are judged in that run.
            scope.matches(tools: order.toolNames, agents: order.tool.rules.origin.agents, in: request)
                && (scope.tool != nil || !order.tool.rules.startsRun)
        }
        let switches: [EffectSwitch] = controls.switches.filter { applies($0.scope) }
        if let strictest = switches.max(by: { $0.setting.strictness < $1.setting.strictness }),
            let ruling = ruling(of: strictest, on: index, order)
        {
            return ruling
        }
        return ruling(
            of: controls.caps.filter { applies($0.scope) }, on: index, order, in: RunContext(request.effectContext))
    }

    /// The question for a call that the store has found beyond a cap.
    package func question(beyond claim: CapClaim, total: Double, _ index: Int, _ order: CallOrder) -> JournalEvent {
        let note: String =
            "The cap \(claim.cap.name) allows \(claim.cap.bound). The total is \(total.plain), and this call would "
            + "add \(claim.amount.plain)."
        return ask(ControlQuestion(waives: claim.cap.waiver), note, index, order)
    }

    /// The question for a transaction that was rolled back, because it has changed too many rows.
    package func question(about excess: RowCheck.Excess, _ index: Int, _ order: CallOrder) -> JournalEvent {
        var question: RunQuestion = question(index, order, .permission)
        question.note = "\(excess.note) An approval covers no more than these."
        question.control = ControlQuestion(rows: excess.rows)
        return JournalEvent(.asked(place(index), question))
    }

    /// Keeps an approved call open although a bug has rolled it back, so that an operator can make it after the repair.
    /// - Returns: nil if nobody has approved the call, or if the code no longer waits for it.
    package func question(afterDefect message: String, _ index: Int, _ order: CallOrder) -> JournalEvent? {
        guard self[index].approval.isGiven, !self[index].isWithdrawn else { return nil }
        var question = question(index, order, .permission)
        question.note =
            "The approved call has failed, and nothing was changed: \(message.prefix { $0 != "\n" }). Approve it "
            + "when the tool is repaired. Its reads are then checked again."
        question.control = ControlQuestion(isDefect: true)
        return JournalEvent(.asked(place(index), question))
    }

    /// Whether the run's calls belong to an operator's undo, which most likely comes while a switch is set.
    func isOrderedByOperator(in request: RunRequest) -> Bool {
        InternalWork.includes(runNamed: request.agent) || isCancelledByUndo
    }

    /// Whether a framework's adapter makes the call for itself.
    package func isBookkeeping(_ index: Int) -> Bool { caller == .program && self[index].wanted.role != nil }

    private func ruling(of one: EffectSwitch, on index: Int, _ order: CallOrder) -> ControlRuling? {
        switch one.setting {
        case .allow: return nil
        case .ask:
            if self[index].approval.waived.contains(Self.askingSwitch) { return nil }
            let note: String = "An operator wants to be asked about the effects of \(one.scope)."
            return .record(ask(ControlQuestion(waives: Self.askingSwitch), note, index, order))
        // A refusal says that nothing happened, so a call that may be under way waits instead.
        case .refuse where !mayBeUnderWay(index, order.tool):
            var entry: JournalEvent = end(
                index, order, .failed("The call was not made, because an operator has switched it off."))
            entry.details?.isDenied = true
            return .record(entry)
        case .hold, .refuse: return .hold(reason: "an operator holds the effects of \(one.scope)")
        }
    }

    private func ruling(
        of caps: [EffectCap], on index: Int, _ order: CallOrder, in context: RunContext
    ) -> ControlRuling {
        let approval = self[index].approval
        var claims: [CapClaim] = []
        for cap in caps {
            let isWaived: Bool = approval.waived.contains(cap.waiver)
            do throws(EffectCap.Uncountable) {
                if cap.measure != .rows {
                    var claim: CapClaim = try cap.claim(completeArguments(of: index, order), context)
                    claim.isWaived = isWaived
                    claims.append(claim)
                } else if cap.scope.tool != nil, !order.tool.rules.countsRows {
                    throw EffectCap.Uncountable(reason: "it is no transaction step")
                }
            } catch {
                if isWaived { continue }
                let note: String =
                    "The cap \(cap.name) allows \(cap.bound). It cannot count this call: \(error.reason)."
                return .record(ask(ControlQuestion(waives: cap.waiver), note, index, order))
            }
        }
        let tightest: EffectCap? = caps.filter { $0.measure == .rows }.min { $0.most < $1.most }
        return .begin(claims, tightest.map { RowCheck($0, approved: approval.rows) })
    }

    private func ask(_ control: ControlQuestion, _ note: String, _ index: Int, _ order: CallOrder) -> JournalEvent {
        let doubt: RunQuestion.Reason = .unknownOutcome("an earlier try may have taken effect. \(note)")
        var question: RunQuestion = question(index, order, mayBeUnderWay(index, order.tool) ? doubt : .permission)
        if question.reason == .permission { question.note = note }
        question.control = control
        return JournalEvent(.asked(place(index), question))
    }
}

extension EffectCap {
    fileprivate var waiver: String { "cap \(name)" }
}
