/// Gives a call that strict reads keep stopping a way through, by asking a person. It has no effects.
///
/// Two calls are identical if they have the same tool and the same arguments, in the same run. If an approved call of a
/// model has a conflict, the next question shows what has changed, and its approval stays valid if only those reads
/// change again. A read of an earlier message that cannot be checked needs no question: one conflict tells the model
/// that its result is outdated, and the read then no longer counts.
extension CallTable {
    /// An operator is asked when a read stops the identical call of a model for this time.
    private static let mostStops: Int = 3

    /// The sources of the reads with which the call is not compared.
    package func waivedReads(of index: Int) -> Set<String> { self[index].history?.waived ?? [] }

    /// The question for an operator that replaces this verdict. Nil if the call's author gets the verdict.
    ///
    /// Code may catch the error of its step, so it is asked about only once its run has been resumed.
    /// - Returns: also what the programmer can change so that nobody is asked again.
    package func question(
        insteadOf verdict: StrictRule.Verdict, _ index: Int, _ order: CallOrder
    ) -> (entry: JournalEvent, remedy: String)? {
        let isByCode = order.readers == nil
        guard !isByCode || self[index].isResumed else { return nil }
        let waiver: ReadWaiver
        let facts: [String]
        let remedy: String
        switch verdict {
        case .passes: return nil
        case .uncheckable(let obstacle):
            waiver = ReadWaiver(sources: obstacle.sources, endsReads: true)
            facts = ["The read \(obstacle.reason)."]
            remedy = obstacle.remedy
        case .refused(let conflict, _):
            let sources = Set(conflict.taggedSources).sorted()
            let stops = self[index].history?.stops ?? [:]
            let optional = optionalReads(index, order)
            let isStuck = sources.allSatisfy { optional.contains($0) && stops[$0, default: 0] + 1 >= Self.mostStops }
            guard !sources.isEmpty, isByCode ? !stops.isEmpty : isStuck else { return nil }
            waiver = ReadWaiver(sources: sources, endsReads: isByCode)
            facts =
                ["This call was stopped again: \(conflict.summary)."]
                + sources.flatMap { [conflict.changes[$0], isByCode ? recordedResult(of: $0) : nil] }.compactMap(\.self)
            remedy =
                isByCode
                ? "Catch the conflict in the workflow, and read again"
                : "If no write depends on \(conflict.subject), \(StrictRule.browsingAdvice)"
        }
        let reach = waiver.endsReads ? "this call and later ones" : "this call"
        var question = question(index, order, .permission)
        question.note = (facts + ["An approval lets \(reach) go on without that check."]).joined(separator: "\n")
        question.control = ControlQuestion(reads: waiver)
        return (JournalEvent(.asked(place(index), question)), remedy)
    }

    /// Adds to the question about a model's call what has changed since a person approved the identical one.
    func explainChanges(in question: inout RunQuestion, _ index: Int, _ order: CallOrder) {
        guard order.readers != nil, let changes = self[index].history?.changes, !changes.isEmpty else { return }
        let optional = optionalReads(index, order)
        let lasting = changes.filter { optional.contains($0.key) }
        var lines = ["This call was approved before, but not made, because the data changed."]
        lines += changes.filter { lasting[$0.key] == nil }.values.sorted()
        if !lasting.isEmpty {
            lines.append("Your approval will stand if only these reads change again, and the agent repeats this call:")
            lines += lasting.values.sorted()
        }
        question.note = ([question.note].compactMap(\.self) + lines).joined(separator: "\n")
        question.standsDespite = lasting.keys.sorted()
    }

    /// The sources of the call's strict reads, without those that its tool must have read.
    private func optionalReads(_ index: Int, _ order: CallOrder) -> Set<String> {
        let rules = order.tool.rules.names
        let optional = reads(of: ReadSet.tagKey, before: index, order).filter { read in
            read.isStrict && !rules.requiresAnyRead && !rules.requires(read)
        }
        return Set(optional.map(\.source))
    }

    private func recordedResult(of source: String) -> String? {
        let call = steps.joined().last { call in
            call.observation?.reads[ReadSet.tagKey]?.contains { $0.source == source && $0.origin == .own } == true
        }
        switch call?.outcome {
        case .succeeded(let result)?: return "The run had read: \(Conflict.shortened(result.text))"
        case .failed(let message)?: return "The run had read: \(Conflict.shortened(message))"
        case .unknown?, nil: return nil
        }
    }
}
