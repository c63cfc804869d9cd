import HoldfastLocks
import HoldfastRuntime

/// The tagged reads on which a call rests. It has the strict ones repeated, and gives the results to ``StrictRule``.
struct TaggedBasis: Sendable {
    let store: RunStore
    let request: RunRequest
    let order: CallOrder
    /// The author's tagged reads as the journal has them.
    let known: ReadSet
    let author: Author
    /// See ``NameRead/answer``.
    let answer: String
    /// See ``CallTable/waivedReads(of:)``.
    let waived: Set<String>
    let rechecker: Rechecker

    /// - Returns: also the reads that the run has just got from its thread or its parent.
    func reads() async throws(RunError) -> (reads: [NameRead], inherited: [NameRead]) {
        var all = known
        let found = try await store.inheritedReads(
            of: [ReadSet.tagKey], beside: known, for: request, run: rechecker.context.runID)
        all.inherit(found)
        let inherited = found[ReadSet.tagKey] ?? []
        let tools = Set((order.readers ?? [:]).keys)
        let reads = all.reads(of: ReadSet.tagKey, by: author, before: answer, tools: tools).compactMap {
            $0.counting(for: order.tool.rules.names, waived: waived)
        }
        if order.tool.rules.names.usesTags { return (reads, inherited) }
        // A thread does not know whether the reads that it has dropped were strict.
        return (reads.filter { $0.isStrict || $0.isForgotten && $0.origin == .thread }, inherited)
    }

    /// - Parameter slow: The names of the reads that are known to be too slow.
    /// - Throws: if a database does not answer.
    func verdict(_ rule: StrictRule, slow: Set<String> = []) async throws -> StrictRule.Verdict {
        var results = try await repeated(rule.tags.filter { !slow.contains($0.key) }, explains: false)
        for name in slow { results[name] = .slow }
        let missing = rule.missing(results)
        if !missing.isEmpty {
            // An argument such as a framework's context cannot be stored. A call of the tool brings it back.
            await rechecker.repeatTagged(missing)
            results.merge(try await repeated(StrictRule(missing).tags, explains: false)) { $1 }
        }
        let changed = rule.changed(results)
        results.merge(try await repeated(rule.tags.filter { changed.contains($0.key) }, explains: true)) { $1 }
        let remembered = order.readers == nil ? [] : known.sources(rememberedBy: author, among: rule.reads)
        return rule.verdict(
            results, remembered: remembered, answer: answer, readers: order.readers.map { Set($0.keys) })
    }

    private func repeated(_ tags: [String: String], explains: Bool) async throws -> [String: RepeatedRead] {
        var context = rechecker.context
        context.resultType = nil
        var results: [String: RepeatedRead] = [:]
        for repeater in order.repeaters {
            let left = tags.filter { results[$0.key] == nil }
            if left.isEmpty { break }
            let runtime = rechecker.runtime
            let raced = await runtime.race(until: runtime.now.advanced(by: order.tool.timeLimit)) {
                [context] () async -> Result<[String: RepeatedRead], any Error> in
                do { return .success(try await repeater(left, explains, context)) } catch { return .failure(error) }
            }
            results.merge(try raced.value.get()) { $1 }
        }
        return results.mapValues { result in
            guard case .result(let digest, let text?) = result else { return result }
            return .result(digest: digest, text: rechecker.mask.masked(text))
        }
    }
}
