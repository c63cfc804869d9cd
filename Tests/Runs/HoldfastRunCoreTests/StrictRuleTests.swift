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

    /// Tries each way to spread three reads over an earlier message, a supervisor, a finished subagent and the writer.
    @Test(arguments: ["", "writer", "writer/inner"])
    func oneMoreReadRemovesNoConflictUnlessItRepeatsTheStaleRead(writer: String) {
        let places = ["thread", "", "finished", "finished/inner", "writer", writer]
        for choice in 0..<places.count * places.count * places.count {
            var set = ReadSet()
            var order = AuthorOrder()
            func author(_ path: String) -> Author {
                var author = Author(path)
                author.cohorts = path.split(separator: "/").map(String.init)
                order.add(author)
                return order.placed(author)
            }
            let chosen = [1, places.count, places.count * places.count].map { choice / $0 % places.count }.sorted()
            for (number, place) in chosen.map({ places[$0] }).enumerated() {
                var read = NameRead(by: "get \(number)")
                read.source = read.tool
                read.answer = "\(number)"
                read.isByModel = true
                read.report([Self.name(read.tool): "old arguments"])
                var observation = CallObservation()
                observation.reads = [ReadSet.tagKey: [read]]
                if place == "thread" {
                    set.recall([read.inherited(from: .thread)])
                } else {
                    set.apply(observation, by: author(place), hasSucceeded: true)
                }
            }
            let counted = set.reads(of: ReadSet.tagKey, by: author(writer), before: "next")
            #expect(StrictRule(counted).tags.count == 3, "\(chosen)")
        }
    }

    @Test func aRepetitionByOneBranchDoesNotFreeTheBranchBesideIt() {
        var run = Run()
        run.read("order", by: "first")
        run.read("account", by: "left")
        run.set.apply(Conflict(staleTags: [Self.name("order")], among: run.rule().reads), by: .root, in: "write")
        run.read("order", by: "right")
        var left = Author("left")
        left.predecessors = [Author("first")]
        #expect(run.set.reads(of: ReadSet.tagKey, by: left, before: "next").contains { $0.answer == "1" })
        #expect(!run.rule().reads.contains { $0.answer == "1" })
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
