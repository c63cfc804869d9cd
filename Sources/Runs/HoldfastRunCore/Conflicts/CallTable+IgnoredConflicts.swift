/// A model that has read again and then leaves its write has decided so. One that has not has lost the write.
extension CallTable {
    /// The calls of models that a conflict has stopped, and after which nobody has read the data again.
    package var ignoredConflicts: [Call] {
        var ignored: [Call] = []
        for call in steps.joined() where call.setAside == nil {
            if let conflict = call.refusal {
                if conflict.isOfModel, !conflict.hasNewResults { ignored.append(call) }
            } else if !ignored.isEmpty, call.outcome != nil {
                ignored.removeAll { call.follows(upOn: $0) }
            }
        }
        return ignored
    }
}

extension CallTable.Call {
    fileprivate func follows(upOn stopped: Self) -> Bool {
        if wanted.tool == stopped.wanted.tool, wanted.arguments == stopped.wanted.arguments { return true }
        guard let conflict = stopped.refusal, let reads = observation?.reads, !reads.isEmpty else { return false }
        if !conflict.taggedSources.isEmpty { return reads[ReadSet.tagKey] != nil }
        // The other side, or a tool that must rest on some read, names nothing.
        return conflict.sources.isEmpty || conflict.names.flatMap(ReadSet.keys(of:)).contains { reads[$0] != nil }
    }
}

extension Conflict {
    /// Whether the model has got all that it would have to read again.
    fileprivate var hasNewResults: Bool { !taggedSources.isEmpty && !readers.isEmpty && calls.isEmpty }
}

extension RunEnd {
    /// Keeps a run from ending in a plain success although its model has lost a write. A parent can read again.
    package mutating func noteIgnoredConflicts(in calls: CallTable, hasParent: Bool) {
        let ignored = calls.ignoredConflicts
        guard status == .completed, let call = ignored.first, let refusal = call.refusal else { return }
        guard hasParent else {
            let writes = Set(ignored.map { "the call \($0.wanted.tool), which a conflict has stopped" })
            return unused += writes.sorted()
        }
        status = .failed
        reason = "its call \(call.wanted.tool) was not made, because \(refusal.anonymous.summary)"
        conflict = refusal
    }
}
