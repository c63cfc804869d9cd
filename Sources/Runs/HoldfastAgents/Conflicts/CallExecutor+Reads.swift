import HoldfastRuntime
import HoldfastValues
import Synchronization

/// Records what calls have read.
extension CallExecutor {
    /// Remembers a reading step of the code, so that a later write can repeat it.
    mutating func remember(reading order: CallOrder, _ call: CallTable.Call) {
        guard order.tool.rules.isRead else { return }
        let names: CallNames? = try? CallNames(
            order.named(by: call.nameValues).tool.rules, order.arguments, host.context)
        // An earlier release has not recorded what a function gave.
        let keys: [String] = names?.readKeys ?? Array((call.observation?.reads ?? [:]).keys)
        let step: Rechecker.Step = Rechecker.Step(tool: order.tool, arguments: order.arguments)
        let source: String = NameRead.source(of: order.tool.name, order.arguments)
        for key in keys + (order.tool.rules.names.usesTags ? [ReadSet.tagKey] : []) {
            readingSteps[key, default: [:]]["\(source)\n\(key)"] = step
            readingSteps[key, default: [:]][key] = step
        }
    }

    /// Records what an attempt has learned about its names.
    mutating func observe(_ end: AttemptEnd, _ order: CallOrder) {
        guard let access = end.attempt.context.access else { return }
        let index: Int = end.attempt.context.index
        let found: CallAccess.Findings = access.findings.withLock { $0 }
        let earlier: CallObservation = state.calls[index].observation ?? CallObservation()
        var observation: CallObservation = earlier
        if order.tool.effect != .pure {
            observation.write?.tags = found.tag.flatMap { $0.value.isEmpty ? nil : [$0] } ?? []
            observation.write?.digests = end.digests
            observation.writtenTags = masked(found.reported)
            observation.inherit(tagged: found.inherited, stale: found.conflict?.taggedSources ?? found.verdict.sources)
        } else if !order.tool.isDelegating || earlier.reads.isEmpty {
            let hasRead: Bool = order.tool.isDelegating || found.sighting != nil
            observation.reads = hasRead ? reads(of: end.attempt, order, found) : [:]
            observation.countsAfterFailure = !order.tool.isDelegating && hasRead && !end.outcome.isSuccess
        }
        if observation != earlier { record(.observed(state.calls.place(index), observation)) }
    }

    /// Takes over the reads of a run whose answer a call returns.
    mutating func observe(_ reads: ReadSet, _ index: Int, _ order: CallOrder) {
        guard !reads.isEmpty else { return }
        var observation: CallObservation = state.calls[index].observation ?? CallObservation()
        let answer: String = state.calls.answer(of: index, order.answer)
        for (key, list) in reads.detached {
            observation.reads[key, default: []] += list.map { ofChild in
                var read: NameRead = ofChild
                guard read.origin != .parent else { return read }
                read.origin = .child
                read.tool = order.tool.name
                read.answer = answer
                read.isByModel = order.readers != nil
                if replayRules.keepsOneRead, key != ReadSet.tagKey { read.source = "" }
                return read
            }
        }
        record(.observed(state.calls.place(index), observation))
    }

    /// The entry that gives the run's reads to its thread or its parent. Nil if there are none.
    /// - Parameter isRemembered: Whether the thread keeps the run's messages.
    func carriedReads(
        at end: RunEnd, isRemembered: Bool
    ) async throws(RunError) -> (event: RunEvent, marks: [EntryMark])? {
        guard state.request?.thread != nil || state.request?.parent != nil else { return nil }
        var reads: ReadSet = state.calls.reads
        // A run that can be resumed keeps the thread's reads as it has known them.
        let isCompleted: Bool = end.status == .completed
        let keys: Set<String> = Set(reads.keysToMerge + (isCompleted ? [] : [ReadSet.tagKey]))
        reads.inherit(try await store.reads(Array(keys), ofThread: state.request?.thread))
        guard !reads.isEmpty else { return nil }
        let tagged: String? = isCompleted ? reads.separateThreadsTags() : nil
        // The next run of the thread may not see the results of code that has failed, so older reads stay.
        return (.carried(reads), [.carriesReads(replacing: isRemembered || isCompleted, tagged: tagged)])
    }

    private func masked(_ tags: [String: String]) -> [String: String] {
        Dictionary(tags.map { (mask.masked($0.key), mask.masked($0.value)) }, uniquingKeysWith: min)
    }

    private func reads(
        of attempt: AgentLoop.PlannedCall, _ order: CallOrder, _ found: CallAccess.Findings
    ) -> ReadSet.Reads {
        var read: NameRead = NameRead(by: order.tool.name)
        read.source = replayRules.keepsOneRead ? "" : NameRead.source(of: order.tool.name, order.arguments)
        read.answer = state.calls.answer(of: attempt.context.index, order.answer)
        read.isByModel = order.readers != nil
        read.time = runtime.wallTime
        if !order.tool.isDelegating, let sighting = found.sighting {
            read.note(sighting, of: attempt.arguments, order.tool.rules.names)
        }
        // A repeated attempt may find a job that has done its reading long ago.
        let isLost: Bool = order.tool.isDelegating && attempt.context.attempt > 1
        var reads: ReadSet.Reads = [:]
        for prefix in names(of: attempt.context.index, order)?.prefixes ?? [] {
            var listed: NameRead = read
            listed.prefix = prefix
            listed.clock = isLost ? ReadClock(text: "") : found.clock
            reads[ReadSet.key(ofPrefix: prefix)] = [listed]
        }
        if order.tool.rules.names.usesTags, !order.tool.isDelegating {
            var tagged: NameRead = read
            tagged.source = NameRead.source(of: order.tool.name, order.arguments)
            tagged.report(masked(found.reported))
            tagged.isInState = tagged.isStrict && !tagged.isByModel && order.answer != nil
            reads[ReadSet.tagKey] = [tagged]
        }
        // A tag belongs to one resource.
        if let tag = found.tag, found.versions.count == 1 { read.tags = [tag] }
        for (name, version) in found.versions {
            read.version = isLost ? .lost : version
            reads[name.text] = [read]
        }
        return reads
    }
}

extension ToolOutcome {
    var isSuccess: Bool { if case .succeeded = self { true } else { false } }
}
