import Testing

@testable import HoldfastRunCore

@Suite struct StrictRuleTests {
    private struct Run {
        var set = ReadSet()
        var answers = 0

        mutating func add(_ given: NameRead, under key: String, by path: String = "") {
            answers += 1
            var read = given
            read.source = read.tool
            read.answer = "\(answers)"
            var observation = CallObservation()
            observation.reads = [key: [read]]
            set.apply(observation, by: Author(path), hasSucceeded: true)
        }

        mutating func read(_ tool: String, by path: String = "") {
            var read = NameRead(by: tool)
            read.isByModel = true
            read.report([name(tool): "old arguments"])
            add(read, under: ReadSet.tagKey, by: path)
        }

        func rule(by path: String = "", before answer: String = "next") -> StrictRule {
            StrictRule(set.reads(of: ReadSet.tagKey, by: Author(path), before: answer))
        }
    }

    private static func name(_ tool: String) -> String { StrictRule.prefix + tool }

    @Test func onlyAnEqualResultOfEveryReadAllowsTheCommit() {
        var run = Run()
        run.read("order")
        run.read("policy")
        func allows(_ policy: RepeatedRead?, isVerified: Bool) -> Bool {
            var results = [Self.name("order"): RepeatedRead.result(digest: "old")]
            results[Self.name("policy")] = policy
            return run.rule().allowsCommit(results, isVerified: isVerified)
        }
        #expect(allows(.result(digest: "old"), isVerified: false) && allows(.elsewhere, isVerified: true))
        #expect(!allows(.result(digest: "ol"), isVerified: true) && !allows(nil, isVerified: true))
        #expect(!allows(.elsewhere, isVerified: false))
    }

    @Test func onlyTheResultsThatAConflictShowsCountAsReadAndOnlyForLaterAnswers() {
        var run = Run()
        run.read("parents")
        for tool in ["small", "large"] { run.read(tool, by: "agent") }
        let rule = run.rule(by: "agent")
        var results = rule.tags.mapValues { _ in RepeatedRead.result(digest: "new", text: "7") }
        results[Self.name("large")] = .result(digest: "new", text: String(repeating: "x", count: 40_000))
        let remembered = run.set.sources(rememberedBy: Author("agent"), among: rule.reads)
        guard case .refused(let conflict, let refreshed) = rule.verdict(results, remembered: remembered, answer: "a")
        else {
            Issue.record("changed reads have passed")
            return
        }
        #expect(conflict.description.contains("small now gives: 7\nRead the rest again with large and parents"))
        var observation = CallObservation()
        observation.refresh(refreshed)
        run.set.apply(CallObservation(.object(observation.members)), by: Author("agent"), hasSucceeded: false)
        #expect(run.rule(by: "agent", before: "a").changed(results).count == 3)
        #expect(run.rule(by: "agent").changed(results) == [Self.name("large"), Self.name("parents")])
    }

    @Test func readsBeyondTheBoundAllowNothing() {
        var run = Run()
        for number in 0...ReadSet.mostTaggedReads { run.read("get \(number)") }
        let results = run.rule().tags.mapValues { _ in RepeatedRead.result(digest: "old") }
        #expect(!run.rule().allowsCommit(results, isVerified: true))
        #expect(run.rule().verdict(results, remembered: [], answer: "a") != .passes)
    }

    @Test(arguments: [18, ReadSet.mostSources + 20])
    func theFirstOfManyReadsOfANameCountsUntilItsAuthorHasReadAgain(count: Int) {
        var run = Run()
        var reads: [NameRead] { run.set.reads(of: "table", by: .root, before: "next") }
        func readAll(isByModel: Bool) {
            for number in 0..<count {
                var read = NameRead(by: "query \(number)")
                // A merged read has this mark of its oldest part.
                read.isByModel = isByModel && number == 0
                run.add(read, under: "table")
            }
        }
        readAll(isByModel: true)
        #expect(reads.contains { $0.isByModel } && reads.count <= ReadSet.mostSources)
        let conflict = Conflict(.changed, reads.map { ("table", $0) })
        run.set.apply(conflict, by: .root, in: "write")
        readAll(isByModel: false)
        #expect(reads.allSatisfy { !$0.isByModel && $0.refusals.isEmpty })
    }
}
