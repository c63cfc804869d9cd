import HoldfastRuntime
import Testing

@testable import HoldfastRunCore

/// Each row is a journal, what the code does in a new execution, and what it gets.
@Suite("The sequence of steps, as tables") struct StepSequencerTests {
    enum Act: Sendable {
        /// The steps get the numbers 1, 2 and so on. `name=key` has a key.
        case ask([String])
        case cancel(Int64)
        case finish
    }

    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let journal: [RunEvent]
        let code: [Act]
        let replies: [String]
        /// The names of the steps that are recorded as new.
        let planned: [String]
        /// After the time for which the code may stall.
        let phase: StepSequencer.Phase

        init(
            _ name: String, _ journal: [RunEvent], _ code: [Act], replies: [String] = [], planned: [String] = [],
            _ phase: StepSequencer.Phase
        ) {
            (testDescription, self.journal, self.code) = (name, journal, code)
            (self.replies, self.planned, self.phase) = (replies, planned, phase)
        }
    }

    static let start = WallTime(microseconds: 0)
    static let idle = StepSequencer.Phase.live(hasNewSteps: false, isWaiting: false)
    static let waiting = StepSequencer.Phase.live(hasNewSteps: false, isWaiting: true)

    static func step(_ text: String) -> StepOrder {
        let parts = text.split(separator: "=").map(String.init)
        var step = StepOrder(AnyTool(name: parts[0], description: "Acts.", effect: .idempotent) { _, _ in "done" })
        step.key = parts.count > 1 ? parts[1] : nil
        return step
    }

    static func planned(_ names: String...) -> RunEvent {
        .planned(names.map { step($0).call(at: start, isIndependent: names.count > 1) })
    }

    static func ended(_ step: Int, _ index: Int = 0, _ result: String) -> RunEvent {
        .ended(CallPlace(step: step, index: index), .succeeded(.string(result)), spent: TokenUsage())
    }

    static let aThenB = [planned("a"), ended(1, 0, "A"), planned("b"), ended(2, 0, "B")]
    static let bEndedFirst = [planned("a", "b"), ended(1, 1, "B"), ended(1, 0, "A")]
    static let cancelled = [planned("a"), .withdrawn(CallPlace(step: 1, index: 0))]
    static let timed = [planned("a"), .marked(.timerSet("t", due: start)), .marked(.timerFired("t")), ended(1, 0, "A")]

    /// Its history says that the first step has ended.
    static var damagedStart: RunEvent {
        var request = RunRequest(agent: "a", input: "")
        request.history = StepHistory(positions: [
            [CallTable.Call(wanted: step("a").call(at: start, isIndependent: false))]
        ])
        return .created(request)
    }

    static let rows: [Row] = [
        Row("an end without an outcome trips no assertion", [damagedStart, planned("a")], [.ask(["a"])], idle),
        Row("a new run", [], [.ask(["a", "b"])], planned: ["a", "b"], waiting),
        Row("a replay", aThenB, [.ask(["a"]), .ask(["b"])], replies: ["1 A", "2 B"], idle),
        Row(
            "a step after the replay", aThenB, [.ask(["a"]), .ask(["b"]), .ask(["c"])], replies: ["1 A", "2 B"],
            planned: ["c"], waiting),
        Row("code that has not come so far", aThenB, [.ask(["a"])], replies: ["1 A"], .replaying),
        Row("an open step is not planned again", [planned("a")], [.ask(["a"])], waiting),
        Row("results keep their order", bEndedFirst, [.ask(["a", "b"])], replies: ["2 B", "1 A"], idle),
        Row(
            "requests may have another order", bEndedFirst, [.ask(["b"]), .ask(["a"])], replies: ["1 B", "2 A"], idle),
        Row(
            "a result waits for an earlier one", bEndedFirst, [.ask(["a"])],
            .changed(step: 1, recorded: "b", wanted: "a")),
        Row(
            "a new step waits for the journal's end", aThenB, [.ask(["c", "a"]), .ask(["b"])], replies: ["2 A", "3 B"],
            planned: ["c"], waiting),
        Row("another step than the recorded one", aThenB, [.ask(["c"])], .changed(step: 1, recorded: "a", wanted: "c")),
        Row("an end before the journal's end", aThenB, [.ask(["a"]), .finish], replies: ["1 A"], .stopped),
        Row(
            "equal steps", [planned("a"), ended(1, 0, "1st"), planned("a"), ended(2, 0, "2nd")],
            [.ask(["a"]), .ask(["a"])], replies: ["1 1st", "2 2nd"], idle),
        Row("a key has one step", [], [.ask(["a=k", "a=k", "a=l"])], planned: ["a", "a"], waiting),
        Row(
            "a key has one result", [planned("a=k"), ended(1, 0, "A")], [.ask(["a=k"]), .ask(["a=k"])],
            replies: ["1 A", "2 A"], idle),
        Row(
            "a cancellation is repeated", cancelled + [ended(1, 0, "A")], [.ask(["a"]), .cancel(1)],
            replies: ["1 dropped"], idle),
        Row(
            "a cancellation is missing", cancelled + [ended(1, 0, "A"), planned("b")], [.ask(["a"])],
            .changed(step: 1, recorded: "a, which the code cancelled", wanted: "awaited")),
        Row("a time limit passes where it did", timed, [.ask(["a"])], replies: ["timer t", "1 A"], idle),
    ]

    @Test(arguments: rows) func theJournalDecidesWhatTheCodeGets(_ row: Row) {
        var (state, sequencer) = Self.execution(row.journal)
        var (last, planned): (Int64, [String]) = (0, [])
        for act in row.code {
            var message = CodeMessage()
            switch act {
            case .ask(let names):
                message.steps = zip(last + 1...last + 9, names).map { ($0, Self.step($1)) }
                last += Int64(names.count)
            case .cancel(let id): message.withdrawn = [id]
            case .finish: sequencer.finish(RunEnd(.completed, reason: "completed"))
            }
            sequencer.receive(message, now: Self.start)
            for event in sequencer.take(state.calls, mayAsk: true).events {
                state.apply(event, at: Self.start, details: nil)
                if case .planned(let calls) = event { planned += calls.map(\.tool) }
            }
            sequencer.add(state)
        }
        #expect(sequencer.replies.flatMap(Self.texts) == row.replies)
        #expect(planned == row.planned)
        #expect(sequencer.phase(at: Self.start.advanced(by: .seconds(10))) == row.phase)
    }

    @Test func codeHasNotChangedBeforeItHasStalled() {
        var (_, sequencer) = Self.execution(Self.aThenB)
        var message = CodeMessage()
        message.steps = [(1, Self.step("c"))]
        sequencer.receive(message, now: Self.start)
        #expect(sequencer.phase(at: Self.start.advanced(by: .seconds(9))) == .replaying)
        #expect(sequencer.deadline == Self.start.advanced(by: .seconds(10)))
    }

    @Test func silenceIsAWaitUntilAllBranchesWaitForSteps() {
        var sequencer = Self.inspected(Self.bEndedFirst, asking: "a")
        let later = Self.start.advanced(by: .seconds(3600))
        #expect(sequencer.phase(at: later) == .stalled(step: 1, recorded: "b", for: .seconds(3600)))
        guard case .stalled(let inquiry, _)? = sequencer.replies.last else { return #expect(Bool(false)) }
        sequencer.noteStuck(inquiry: inquiry - 1)
        #expect(sequencer.phase(at: later) == .stalled(step: 1, recorded: "b", for: .seconds(3600)))
        sequencer.noteStuck(inquiry: inquiry)
        #expect(sequencer.phase(at: later) == .changed(step: 1, recorded: "b", wanted: "a"))
    }

    @Test func anotherStepIsAChangeAlthoughABranchIsBusy() {
        var sequencer = Self.inspected(Self.aThenB, asking: "c")
        #expect(sequencer.phase(at: Self.start.advanced(by: .seconds(9))) == .replaying)
        #expect(
            sequencer.phase(at: Self.start.advanced(by: .seconds(10))) == .changed(step: 1, recorded: "a", wanted: "c"))
    }

    @Test func codeThatUnwindsCancelsNoStep() {
        var sequencer = Self.inspected([Self.planned("a")], asking: "a")
        sequencer.unwind(from: CallPlace(step: 1, index: 0))
        sequencer.finish(RunEnd(.failed, reason: "the code has left the run"))
        #expect(sequencer.replies.flatMap(Self.texts) == ["1 unwind"])
        #expect(sequencer.end == nil && !sequencer.hasNews)
    }

    @Test(arguments: [true, false]) func onlyANewStepThatBlocksTheCodeUnwindsIt(blocks: Bool) {
        var sequencer = Self.inspected([Self.planned("a")], asking: "a")
        var (message, step) = (CodeMessage(), Self.step("b"))
        step.blocksCode = blocks
        message.steps = [(2, step)]
        sequencer.receive(message, now: Self.start)
        let unwinds = sequencer.unwindFromHeldStep()
        #expect(unwinds == blocks && sequencer.replies.flatMap(Self.texts) == (blocks ? ["2 unwind"] : []))
    }

    @Test func aStepThatComesAfterTheUnwindingGetsAReply() {
        var sequencer = Self.inspected([Self.planned("a")], asking: "a")
        sequencer.unwind(from: CallPlace(step: 1, index: 0))
        var message = CodeMessage()
        message.steps = [(2, Self.step("b"))]
        sequencer.receive(message, now: Self.start)
        #expect(sequencer.replies.flatMap(Self.texts).map { $0.prefix(1) } == ["1", "2"] && !sequencer.hasNews)
    }

    private static func inspected(_ journal: [RunEvent], asking name: String) -> StepSequencer {
        var sequencer = StepSequencer(
            execution(journal).0, of: "r", isIndependent: true, keepsCheckpoints: false, stallLimit: .seconds(10),
            isInspected: true, now: start)
        var message = CodeMessage()
        message.steps = [(1, step(name))]
        sequencer.receive(message, now: start)
        return sequencer
    }

    @Test(arguments: [([], true), (aThenB, false), ([.marked(.patched("new"))] + aThenB, true)])
    func aPatchHoldsOnlyWhereTheJournalAllowsIt(journal: [RunEvent], isPatched: Bool) {
        var (_, sequencer) = Self.execution(journal)
        #expect(sequencer.isPatched("new") == isPatched)
    }

    private static func execution(_ journal: [RunEvent]) -> (StepState, StepSequencer) {
        var state = StepState()
        for event in [.created(RunRequest(agent: "w", input: ""))] + journal {
            state.apply(event, at: start, details: nil)
        }
        let sequencer = StepSequencer(
            state, of: "r", isIndependent: true, keepsCheckpoints: false, stallLimit: .seconds(10), now: start)
        return (state, sequencer)
    }

    private static func texts(_ reply: CodeReply) -> [String] {
        switch reply {
        case .dropped(let id): ["\(id) dropped"]
        case .unwind(let id): ["\(id) unwind"]
        case .stalled: ["stalled"]
        case .timer(let name, _): ["timer \(name)"]
        case .results(let results, _):
            results.map {
                if case .succeeded(.string(let text)) = $1.outcome { "\($0) \(text)" } else { "\($0) failed" }
            }
        }
    }
}
