/// Decides how a call goes on after a conflict.
extension CallTable {
    /// Code that is refused so often for the same read will not repeat it.
    private static let mostRefusals: Int = 3

    /// A model's server may put anything into the marks of a call.
    package func author(of index: Int) -> Author {
        caller == .program ? authors.placed(self[index].wanted.author) : .root
    }

    /// The reads on which a call of the last position rests.
    package func reads(of name: String, before index: Int, _ order: CallOrder) -> [NameRead] {
        basis(of: index, for: [name]).reads(
            of: name, by: author(of: index), before: answer(of: index, order.answer),
            tools: Set((order.readers ?? [:]).keys))
    }

    /// Whether the call's author has strict reads, or may have some from its thread or its parent.
    package func mayHaveStrictReads(_ index: Int, _ order: CallOrder, _ request: RunRequest) -> Bool {
        request.inherited?.hasStrictReads == true || request.thread != nil && !order.repeaters.isEmpty
            || basis(of: index, for: [ReadSet.tagKey]).hasStrictReads(for: author(of: index))
    }

    /// Whether a call without tags must wait for the repetition of strict reads. An undo and a cleanup cannot read
    /// again, and a child is checked when it has an effect itself.
    package func followsStrictRule(_ index: Int, _ order: CallOrder) -> Bool {
        let (call, rules) = (self[index], order.tool.rules)
        guard rules.effect != .pure, !rules.startsRun, !rules.names.isCommutative, !order.isQuestion else {
            return false
        }
        return caller == .model || order.undoneStep == nil && !call.wanted.isCleanup && call.wanted.role == nil
    }

    /// The entry for a call whose check has found a conflict. An earlier attempt that may have acted cannot be called
    /// "not done", and another one might overwrite what others wrote, so a person decides. So they do about an undo.
    package func event(after conflict: Conflict, _ index: Int, _ order: CallOrder) -> JournalEvent {
        if mayBeUnderWay(index, order.tool) {
            return escalate(index, order, "an earlier try may have taken effect, and \(conflict.anonymous.summary)")
        }
        guard order.undoneStep != nil else { return end(index, order, .failed(conflict.message(for: order.readers))) }
        var question: RunQuestion = question(index, order, .permission)
        let names: String = conflict.names.map(\.excerpt).joined(separator: ", ")
        let verb: String = conflict.cause == .changed ? "has" : "may have"
        question.note = "Somebody else \(verb) written \(names) since the step. This undo would overwrite that."
        return JournalEvent(.asked(place(index), question))
    }

    /// Says why the check of a write may not cover what its author has meant it to. Nil if nothing points to that.
    package func doubtAboutCheck(of write: CallObservation.Write, _ index: Int, _ order: CallOrder) -> String? {
        guard order.undoneStep == nil, !order.tool.rules.names.isCommutative, !write.hasReads else { return nil }
        for name in write.before.keys.sorted() {
            for key in nearNames.keys(near: name) where !reads(of: key, before: index, order).isEmpty {
                return "\(order.tool.name) writes \(name.excerpt), but what was read is "
                    + "\(ReadSet.name(ofKey: key).excerpt), so nothing checks that write. Give both the same name"
            }
        }
        return nil
    }

    /// The failure for code that catches its conflicts, and never repeats the stale read. It would loop for ever.
    package func failure(ofRepeated conflict: Conflict, _ index: Int, _ order: CallOrder) -> String? {
        guard order.readers == nil, order.undoneStep == nil else { return nil }
        for (name, sources) in conflict.sources.sorted(by: { $0.key < $1.key }) {
            let read: NameRead? = reads(of: name, before: index, order).first {
                sources.contains($0.source) && $0.refusals[name]?.count ?? 0 >= Self.mostRefusals
            }
            guard let read else { continue }
            let source: String = read.tool.isEmpty ? "" : " with \(read.call)"
            let shown: String = name == ReadSet.tagKey ? conflict.subject : name.excerpt
            return "it was refused \(Self.mostRefusals) times because of a stale read of \(shown), and the code "
                + "has not read that name again\(source). Repeat that read after a conflict"
        }
        return nil
    }
}
