import HoldfastRuntime
import Testing

@testable import HoldfastRunCore

/// Each row is the journal of one call, and what follows from it for each kind of effect.
@Suite("The rules for calls, as tables") struct CallTableTests {
    enum Next: Sendable {
        case begin, wait, poll, lookUp, deferred, retry, succeed
        /// A person is asked for permission, or about an unknown outcome.
        case permit, doubt
        /// The call ends without an effect, with a possible one, or as unknown.
        case fail, failActed, unknown
    }

    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let journal: [RunEvent]
        let hours: Int64
        /// One for each of ``effects``, or one for all.
        let next: [Next]

        init(_ name: String, _ journal: [RunEvent], hours: Int64 = 0, _ next: Next...) {
            (testDescription, self.journal, self.hours) = (name, journal, hours)
            self.next = next.count == 1 ? effects.map { _ in next[0] } : next
        }
    }

    static let effects: [ToolEffect] = [
        .pure, .idempotent, .fenced(resources: ["a"]), .unprotected(onUnknown: .askHuman),
        .unprotected(onUnknown: .fail), .unprotected(onUnknown: .repeat),
    ]
    static let place = CallPlace(step: 1, index: 0)
    static let called = RunEvent.called(place, attempt: 1)
    static let retrying = RunEvent.retrying(place, at: time(1), because: "", attempt: 1)
    static let child = RunEvent.deferred(place, .run("child"), attempt: 1)
    static let withdrawn = RunEvent.withdrawn(place)
    static let reopened = RunEvent.reopened(turns: 1, by: "")
    static let asked = RunEvent.asked(
        place, RunQuestion(reason: .permission, tool: "pay", arguments: [:], expires: time(1)))
    static let doubted = RunEvent.asked(place, RunQuestion(reason: .unknownOutcome(""), tool: "pay", arguments: [:]))
    static let approved = decided(.approve(arguments: nil))
    static let denied = decided(.deny(reason: "no"))

    static let journals: [Row] = [
        Row("new", [], .begin),
        Row("interrupted", [called], .begin, .begin, .begin, .doubt, .unknown, .begin),
        Row(
            "interrupted, and the key has expired", [called], hours: 24, .begin, .doubt, .doubt, .doubt, .unknown,
            .begin),
        Row("before a retry", [called, retrying], .wait),
        Row("a retry is due", [called, retrying], hours: 1, .begin),
        Row(
            "a retry with an expired key", [called, retrying], hours: 24, .begin, .doubt, .doubt, .begin, .begin, .begin
        ),
        Row("asked", [asked], .wait),
        Row("the question has expired", [asked], hours: 1, .fail),
        Row("approved", [asked, approved], hours: 1, .begin),
        Row("denied", [asked, denied], .fail),
        Row("only the first answer counts", [asked, denied, approved], .fail),
        Row(
            "an approval covers one attempt", [asked, approved, called], .begin, .begin, .begin, .doubt, .unknown,
            .begin),
        Row("in doubt", [called, doubted], hours: 1000, .wait),
        Row("a repetition is approved", [called, doubted, approved], hours: 1000, .begin),
        Row("a repetition is denied", [called, doubted, denied], .failActed),
        Row("settled", [called, doubted, decided(.settle(result: 1))], .succeed),
        Row("waits for a child", [called, child], .poll),
        Row("cancelled by the code", [withdrawn], .fail),
        Row("cancelled during a question", [asked, withdrawn], .fail),
        Row("cancelled after it began", [called, withdrawn], .fail, .begin, .begin, .doubt, .unknown, .begin),
        Row("cancelled with a child", [called, child, withdrawn], .fail, .poll, .poll, .poll, .poll, .poll),
        Row("an entry after the end", [called, ended(.succeeded(1)), called], .wait),
        Row("an entry about another call", [.called(CallPlace(step: 1, index: 1), attempt: 1)], .begin),
        Row("resumed after a success", [called, ended(.succeeded(1)), reopened], .wait),
        Row("resumed after a failure", [called, ended(.failed("no")), reopened], .begin),
        Row("resumed after an unknown outcome", [called, ended(.unknown("")), reopened], .doubt),
        Row("resumed in doubt", [called, doubted, reopened], .doubt),
        Row("resumed with a child", [called, child, reopened], .deferred),
    ]

    @Test(arguments: journals) func theJournalDecidesTheNextAction(_ row: Row) { Self.check(row) { _ in } }

    @Test(arguments: [
        Row("new", [], .permit),
        Row("an answer without a question", [approved], .permit),
        Row("approved", [asked, approved], .begin),
        Row("resumed before the answer", [asked, reopened], .permit),
        Row("resumed after a failure", [asked, approved, called, ended(.failed("no")), reopened], .permit),
    ])
    func aCallThatNeedsPermission(_ row: Row) { Self.check(row) { $0.tool.approval = .always } }

    @Test(arguments: [
        Row("new", [], .fail),
        Row("before a retry", [called, retrying], hours: 1, .fail, .doubt, .doubt, .doubt, .doubt, .doubt),
    ])
    func aCallWhoseToolIsGone(_ row: Row) { Self.check(row) { $0.mistake = "there is no such tool" } }

    @Test(arguments: [
        Row("interrupted", [called], .begin), Row("its work may be forgotten", [called], hours: 24, .doubt),
        Row("resumed with a child", [called, child, reopened], .begin),
    ])
    func aCallThatStartsWorkElsewhere(_ row: Row) { Self.check(row) { $0.tool.isDelegating = true } }

    @Test(arguments: [
        Row("interrupted", [called], .begin, .begin, .begin, .lookUp, .lookUp, .begin),
        Row("the key has expired", [called], hours: 24, .begin, .lookUp, .lookUp, .lookUp, .lookUp, .begin),
        Row("not due", [called, .lookUp(place, LookUpEvent(.planned(LookUpPlan(reason: "", due: time(1)))))], .wait),
        Row("proven absent", [called, .lookUp(place, LookUpEvent(.absent))], .begin),
    ])
    func aCallWithALookUp(_ row: Row) { Self.check(row) { $0.tool.lookUp = LookUp { _, _ in .notFound } } }

    static let outcomes: [(ToolOutcome, Row)] = [
        (.succeeded(1), Row("success", [called], .succeed)),
        (.failed(""), Row("refusal", [called], .fail)),
        (.conflict(""), Row("conflict", [called], .fail)),
        (.partial(""), Row("partial", [called], .failActed)),
        (.later(.run("child")), Row("later", [called], .deferred)),
        (.unknown(""), Row("unknown", [called], .fail, .doubt, .doubt, .doubt, .unknown, .doubt)),
        (
            .retry(RetryRequest(at: time(1), because: "")),
            Row("retry", [called], .retry, .retry, .retry, .doubt, .unknown, .retry)
        ),
    ]

    @Test(arguments: outcomes) func theLastAttemptEnds(with outcome: ToolOutcome, _ row: Row) {
        let entries = Self.effects.map { effect in
            Self.table(row.journal).event(after: outcome, spent: TokenUsage(), 0, Self.order(effect), stoppedBy: nil) {
                nil
            }
        }
        #expect(entries.compactMap { Self.next(.record($0)) } == row.next)
    }

    static let twins: [(RepeatGuard.Twin, RepeatPolicy, Next)] = [
        (.open, .firstResult, .wait), (.done(place, 1), .firstResult, .succeed), (.done(place, 1), .askHuman, .permit),
        (.uncertain(place), .firstResult, .permit),
    ]

    @Test(arguments: twins) func anEqualCallCameBefore(twin: RepeatGuard.Twin, policy: RepeatPolicy, next: Next) {
        var order = Self.order(.idempotent)
        order.tool.onRepeat = policy
        #expect(Self.next(Self.table([]).action(for: 0, order, twin: twin, now: Self.time(0))) == next)
    }

    @Test(arguments: [true, false]) func aModelKeepsAFailureAndNeverReadsAnUnknownOutcome(isModel: Bool) {
        let caller: CallTable.Caller = isModel ? .model : .program
        #expect((Self.table([Self.called, Self.ended(.failed("no")), Self.reopened], caller).open == 0) == isModel)
        #expect((Self.table([Self.called, Self.ended(.unknown(""))], caller).fatal == 0) == isModel)
        #expect((Self.table([Self.asked, Self.denied], caller).open == 0) == isModel)
    }

    private static func check(_ row: Row, _ change: (inout CallOrder) -> Void) {
        let found: [Next] = effects.compactMap { effect in
            var order = order(effect)
            change(&order)
            return next(table(row.journal).action(for: 0, order, twin: nil, now: time(row.hours)))
        }
        #expect(found == row.next)
    }

    private static func table(_ journal: [RunEvent], _ caller: CallTable.Caller = .program) -> CallTable {
        var table = CallTable(caller: caller)
        table.append([CallTable.Call(wanted: ToolCall(id: "a", tool: "pay", arguments: "{}"))])
        for event in journal { table.apply(event, at: time(0)) }
        return table
    }

    private static func order(_ effect: ToolEffect) -> CallOrder {
        let tool = AnyTool(name: "pay", description: "Pays.", effect: effect) { _, _ in "paid" }
        return StepOrder(tool).order(for: ToolCall(id: "a", tool: "pay", arguments: "{}"))
    }

    private static func next(_ action: CallTable.Action) -> Next? {
        switch action {
        case .begin: .begin
        case .wait: .wait
        case .poll: .poll
        case .lookUp: .lookUp
        case .record(let entry):
            switch entry.event {
            case .deferred: .deferred
            case .retrying: .retry
            case .lookUp: .lookUp
            case .asked(_, let question): question.reason == .permission ? .permit : .doubt
            case .ended(_, .succeeded, _): .succeed
            case .ended(_, .failed, _): entry.details?.mayHaveTakenEffect == false ? .fail : .failActed
            case .ended(_, .unknown, _): .unknown
            default: nil
            }
        }
    }

    static func time(_ hours: Int64) -> WallTime { WallTime(microseconds: hours * 3_600_000_000) }
    static func ended(_ outcome: CallOutcome) -> RunEvent { .ended(place, outcome, spent: TokenUsage()) }
    static func decided(_ verdict: RunDecision.Verdict) -> RunEvent { .decided(place, RunDecision(verdict, by: "ann")) }
}
