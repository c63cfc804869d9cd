import HoldfastRuntime
import Testing

@testable import HoldfastRunCore

/// Each row is one position of calls, what has happened to them, and the stage of each.
@Suite("The order of calls, as tables") struct CallScheduleTests {
    struct Call: Sendable {
        var effect: ToolEffect = .idempotent
        var names = SharedNames()
        var readiness: CallSchedule.Readiness = .ready
        var place: AnswerPlace?

        static let write = Call()
        static let read = Call(effect: .pure)
        static let ordered = Call(effect: .unprotected(onUnknown: .askHuman))

        static func reading(_ name: NameTemplate) -> Call { Call(effect: .pure, names: SharedNames(reads: [name])) }
        static func writing(_ name: NameTemplate) -> Call { Call(names: SharedNames(writes: [name])) }

        var waiting: Call { with { $0.readiness = .notReady } }

        func at(_ index: Int, of size: Int, in answer: String = "a") -> Call {
            with { $0.place = AnswerPlace(answer: answer, index: index, size: size) }
        }

        func with(_ change: (inout Call) -> Void) -> Call {
            var call = self
            change(&call)
            return call
        }
    }

    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let calls: [Call]
        let journal: [RunEvent]
        let free: Int
        let stages: [CallSchedule.Stage]

        init(
            _ name: String, _ calls: [Call], after journal: [RunEvent] = [], free: Int = 9,
            _ stages: CallSchedule.Stage...
        ) {
            (testDescription, self.calls, self.journal, self.free, self.stages) = (name, calls, journal, free, stages)
        }
    }

    /// A position with its schedule, as an executor holds them.
    struct Position {
        var table: CallTable
        var schedule: CallSchedule
        let calls: [Call]
        let orders: [CallOrder]

        init(_ calls: [Call], _ caller: CallTable.Caller, after journal: [RunEvent] = []) {
            self.calls = calls
            table = CallTable(caller: caller)
            schedule = CallSchedule(table, now: second(0))
            let steps = calls.enumerated().map { index, call in
                var tool = AnyTool(name: "tool\(index)", description: "Acts.", effect: call.effect) { _, _ in "done" }
                tool.rules.names = call.names
                var step = StepOrder(tool)
                step.answerPlace = call.place
                return step
            }
            let wanted = steps.map { $0.call(at: WallTime(microseconds: 0)) }
            orders = zip(steps, wanted).map { $0.order(for: $1) }
            table.append(wanted.map { CallTable.Call(wanted: $0) })
            for event in journal { table.apply(event, at: WallTime(microseconds: 0)) }
        }

        mutating func pass(free: Int = 9, at time: Int = 0) throws -> [CallSchedule.Stage] {
            schedule.beginPass(table, orders, free: free, hasAnswers: true)
            return try calls.indices.map { try stage(of: $0, at: time) }
        }

        mutating func stage(of index: Int, at time: Int = 0) throws -> CallSchedule.Stage {
            let names = try CallNames(orders[index].tool.rules, [:], RunContext())
            return schedule.stage(
                of: index, orders[index], calls[index].readiness, names: names, in: table, now: second(time))
        }
    }

    static func second(_ count: Int) -> Instant { Instant(nanoseconds: 0).advanced(by: .seconds(count)) }
    static func place(_ index: Int) -> CallPlace { CallPlace(step: 1, index: index) }
    static func ended(_ index: Int) -> RunEvent { .ended(place(index), .succeeded(1), spent: TokenUsage()) }
    static func asked(_ index: Int, _ reason: RunQuestion.Reason = .permission) -> RunEvent {
        .asked(place(index), RunQuestion(reason: reason, tool: "tool\(index)", arguments: [:]))
    }
    static func decided(_ index: Int, _ verdict: RunDecision.Verdict) -> RunEvent {
        .decided(place(index), RunDecision(verdict, by: "eve"))
    }

    static let denial = [asked(0), decided(0, .deny(reason: "no"))]
    static let leftOut = CallSchedule.Stage.leftOut(
        "The call was not made, because tool0 of the same answer was not permitted. Make it again if it is still right."
    )

    static let ofAModel: [Row] = [
        Row("concurrent calls", [.write, .read, .write], .begins, .begins, .begins),
        Row(
            "after an ordered call", [.ordered, .read, .ordered], .begins, .blocked(.earlierCall),
            .blocked(.earlierCall)),
        Row(
            "an ordered call in the middle", [.read, .ordered, .read], .begins, .blocked(.earlierCall),
            .blocked(.earlierCall)),
        Row("an ordered call that waits", [Call.ordered.waiting, .read], .notReady, .blocked(.earlierCall)),
        Row("the earlier call has ended", [.ordered, .ordered], after: [ended(0)], .notReady, .begins),
        Row(
            "a question about a later call", [.write, .read, Call.write.waiting], after: [asked(2)],
            .blocked(.question), .begins, .notReady),
        Row(
            "a question about an outcome", [.write, Call.write.waiting], after: [asked(1, .unknownOutcome(""))],
            .begins, .notReady),
        Row(
            "an attempt that may be under way", [.write, Call.write.waiting],
            after: [.called(place(0), attempt: 1), asked(1)], .begins, .notReady),
        Row("a denial", [.write, .write, .read], after: denial, .notReady, leftOut, .begins),
        Row(
            "a denial beside an approval", [.write, .write],
            after: denial + [asked(1), decided(1, .approve(arguments: nil))], .notReady, .begins),
    ]

    @Test(arguments: ofAModel) func theCallsOfAModelsAnswer(_ row: Row) throws { try Self.check(row, .model) }

    static let ofCode: [Row] = [
        Row("code has no order of its own", [.ordered, .ordered], .begins, .begins),
        Row("a question about another step", [.write, Call.write.waiting], after: [asked(1)], .begins, .notReady),
        Row(
            "the width", [.write, Call.write.waiting, .write, .read], free: 2, .begins, .notReady, .begins,
            .blocked(.width)),
        Row("two reads of a name", [.reading("a"), .reading("a")], .begins, .begins),
        Row(
            "two writes of a name", [.writing("a"), .writing("a"), .writing("b")], .begins, .blocked(.sharedName),
            .begins),
        Row("a write after a read", [.reading("a"), .writing("a")], .begins, .blocked(.sharedName)),
        Row(
            "a read after a write that waits", [Call.writing("a").waiting, .reading("a")], .notReady,
            .blocked(.sharedName)),
        Row(
            "a read behind a blocked write", [.reading("a"), .writing("a"), .reading("a")], .begins,
            .blocked(.sharedName), .blocked(.sharedName)),
        Row(
            "a write below a prefix", [.reading("a/*"), .writing("a/1"), .writing("b/1")], .begins,
            .blocked(.sharedName), .begins),
        Row("a prefix above a write", [.writing("a/1"), .reading("a/*")], .begins, .blocked(.sharedName)),
        Row("the write has ended", [.writing("a"), .writing("a")], after: [ended(0)], .notReady, .begins),
        Row(
            "a call that another run blocks",
            [Call.writing("a").with { $0.readiness = .blockedByOtherRun }, .writing("a"), .write], free: 1,
            .blocked(.otherRun), .blocked(.sharedName), .begins),
        Row(
            "an answer that arrives backwards", [Call.ordered.at(1, of: 2), Call.ordered.at(0, of: 2)],
            .blocked(.earlierCall), .begins),
        Row(
            "the same with one name",
            [Call.writing("a").with { $0.effect = Call.ordered.effect }.at(1, of: 2), Call.writing("a").at(0, of: 2)],
            .blocked(.earlierCall), .begins),
        Row("two answers", [Call.ordered.at(0, of: 1), Call.ordered.at(0, of: 1, in: "b")], .begins, .begins),
        Row("an effect before a missing call", [Call.write.at(0, of: 2)], .blocked(.missingCall)),
        Row("a read before a missing call", [Call.read.at(0, of: 2)], .begins),
        Row("a read after a missing call", [Call.read.at(1, of: 2)], .blocked(.missingCall)),
    ]

    @Test(arguments: ofCode) func theStepsOfCode(_ row: Row) throws { try Self.check(row, .program) }

    @Test func aMissingCallIsAwaitedForASecond() throws {
        var position = Position([Call.write.at(0, of: 2)], .program)
        #expect(try position.pass(at: 5) == [.blocked(.missingCall)])
        #expect(position.schedule.nextPass(position.table, now: Self.second(5)) == Self.second(6))
        #expect(try position.pass(at: 6) == [.begins])
        #expect(position.schedule.nextPass(position.table, now: Self.second(6)) == nil)
    }

    @Test(arguments: [
        (AnswerReport(coming: [0], dropped: [2]), CallSchedule.Stage.blocked(.missingCall)),
        (AnswerReport(coming: [2], dropped: [0], mayAsk: [2]), .blocked(.missingCall)),
        (AnswerReport(coming: [2], dropped: [0]), .begins), (AnswerReport(dropped: [0, 2], mayAsk: [0, 2]), .begins),
    ])
    func aReportDecidesInPlaceOfTheClock(report: AnswerReport, stage: CallSchedule.Stage) throws {
        var position = Position([Call.write.at(1, of: 3)], .program)
        position.schedule.reports["a"] = report
        #expect(try position.pass(at: 0) == [stage])
        #expect(try position.pass(at: 59) == [stage])
    }

    @Test func anEffectNeverPassesACallThatIsComing() throws {
        var position = Position([Call.write.at(1, of: 2)], .program)
        position.schedule = CallSchedule(position.table, now: Self.second(0))
        position.schedule.reports["a"] = AnswerReport(coming: [0])
        #expect(try position.pass() == [.blocked(.missingCall)])
        guard case .leftOut = try position.pass(at: 60)[0] else { return #expect(Bool(false)) }
    }

    @Test func aQuestionKeepsItsRunOnTheWorkerWhileACallIsMissing() throws {
        var position = Position([Call.write.waiting.at(0, of: 2)], .program, after: [Self.asked(0)])
        #expect(try position.pass() == [.notReady])
        #expect(position.schedule.nextPass(position.table, now: Self.second(0)) == Self.second(1))
    }

    @Test func aQuestionWaitsOnlyBrieflyForAnotherThatIsHeldBack() throws {
        var position = Position([Call.write.waiting.at(0, of: 2)], .program, after: [Self.asked(0)])
        position.schedule.reports["a"] = AnswerReport(coming: [0, 1], mayAsk: [0, 1])
        #expect(try position.pass() == [.notReady])
        #expect(position.schedule.nextPass(position.table, now: Self.second(0)) == Self.second(5))
        #expect(try position.pass(at: 5) == [.notReady])
        #expect(position.schedule.nextPass(position.table, now: Self.second(5)) == nil)
    }

    @Test(arguments: [(0, CallSchedule.Stage.begins), (1, .blocked(.missingCall))])
    func anApprovedCallWaitsOnlyForEarlierOnes(index: Int, stage: CallSchedule.Stage) throws {
        let approval = [Self.asked(0), Self.decided(0, .approve(arguments: nil))]
        var position = Position([Call.write.at(index, of: 2)], .program, after: approval)
        position.schedule.reports["a"] = AnswerReport(coming: [0, 1], mayAsk: [0, 1])
        #expect(try position.pass() == [stage])
    }

    @Test func aLaterExecutionAwaitsNoMissingCall() throws {
        var position = Position([Call.write.at(0, of: 2)], .program)
        position.schedule = CallSchedule(position.table, now: Self.second(0))
        #expect(try position.pass() == [.begins])
    }

    @Test func aCallThatEndsDuringAPassFreesTheOthers() throws {
        var position = Position(
            [Call.ordered.at(2, of: 3), Call.ordered.at(0, of: 3), Call.ordered.at(1, of: 3)], .program)
        position.schedule.beginPass(position.table, position.orders, free: 9, hasAnswers: true)
        #expect(try position.stage(of: 0) == .blocked(.earlierCall))
        position.table.apply(Self.ended(1), at: WallTime(microseconds: 0))
        #expect(try position.stage(of: 2) == .begins)
        #expect(position.schedule.nextPass(position.table, now: Self.second(3)) == Self.second(3))
    }

    private static func check(_ row: Row, _ caller: CallTable.Caller) throws {
        var position = Position(row.calls, caller, after: row.journal)
        #expect(try position.pass(free: row.free) == row.stages)
    }
}
