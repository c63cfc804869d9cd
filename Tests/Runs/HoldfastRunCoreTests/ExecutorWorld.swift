import HoldfastRuntime

@testable import HoldfastRunCore

/// A run of one position, with its store, its people and the effects of its calls. A seed decides all that happens.
final class ExecutorWorld {
    struct Broken: Error { let promise: String }

    struct Call {
        var effect: ToolEffect
        var needsCheck = false
        var needsApproval = false
    }

    private var random: SeededGenerator
    /// When these are used up, only people and the clock act, so the run must end.
    private var faultsLeft = 0
    private var microseconds: Int64 = 0
    private(set) var calls: [Call] = []
    private(set) var orders: [CallOrder] = []
    private var wanted: [ToolCall] = []
    private(set) var caller = CallTable.Caller.program
    private(set) var width = 8
    /// Whether actions and tasks take time.
    private(set) var hasDelays = true

    private(set) var journal: [(entry: JournalEvent, isOfWorker: Bool)] = []
    private(set) var wakes = 0
    private(set) var isCancelled = false
    /// Whether an operator's switch forbids all effects.
    private(set) var isSwitchedOff = false
    private var questions: [Int: RunQuestion] = [:]
    private(set) var approved: Set<Int> = []
    /// How often each call has taken effect.
    var effects: [Int: Int] = [:]

    init(seed: UInt64) {
        random = SeededGenerator(seed: seed)
        faultsLeft = roll(8)
        caller = oneIn(3) ? .model : .program
        width = 1 + roll(3)
        let effects: [ToolEffect] = [.pure, .idempotent, .unprotected(onUnknown: .askHuman)]
        for _ in 0...roll(4) {
            let effect = effects[roll(3)]
            add(Call(effect: effect, needsCheck: effect != .pure && oneIn(2), needsApproval: oneIn(5)))
        }
    }

    /// A run without faults.
    init(_ call: Call) {
        random = SeededGenerator(seed: 1)
        hasDelays = false
        add(call)
    }

    var now: Instant { Instant(nanoseconds: microseconds * 1000) }
    var wallTime: WallTime { WallTime(microseconds: microseconds) }

    /// The calls as a new worker finds them.
    var table: CallTable {
        var table = CallTable(caller: caller)
        table.append(wanted.map { CallTable.Call(wanted: $0) })
        for (entry, _) in journal { table.apply(entry.event, at: wallTime, details: entry.details) }
        return table
    }

    func roll(_ sides: Int) -> Int { Int(random.next() % UInt64(sides)) }

    func oneIn(_ sides: Int) -> Bool { roll(sides) == 0 }

    func fault(oneIn sides: Int) -> Bool {
        guard faultsLeft > 0, oneIn(sides) else { return false }
        faultsLeft -= 1
        return true
    }

    func require(_ holds: Bool, _ promise: String) throws { if !holds { throw Broken(promise: promise) } }

    func sleep(until time: Instant) { microseconds = max(microseconds, time.nanoseconds / 1000) }

    func write(_ entries: [JournalEvent]) {
        journal += entries.map { ($0, true) }
        for entry in entries {
            if case .asked(let place, let question) = entry.event { questions[place.index] = question }
            if case .ended(let place, _, _) = entry.event { questions[place.index] = nil }
        }
    }

    func cancel() {
        isCancelled = true
        send(.cancelled(reason: "cancelled", by: "a person"))
    }

    /// Lets time pass, and perhaps somebody act.
    func step() {
        if hasDelays { microseconds += Int64(roll(300)) }
        if oneIn(25) { help() }
        if fault(oneIn: 200) { cancel() }
        if fault(oneIn: 60) { isSwitchedOff = true }
    }

    /// A person answers a question truthfully, or an operator releases the switch.
    /// - Returns: false if there is nothing to do.
    @discardableResult
    func help() -> Bool {
        if let index = questions.keys.min(), let question = questions.removeValue(forKey: index) {
            let hasHappened = question.reason != .permission && effects[index] != nil
            if !hasHappened { approved.insert(index) }
            let decision = RunDecision(hasHappened ? .settle(result: 1) : .approve(arguments: nil), by: "a person")
            send(.decided(CallPlace(step: 1, index: index), decision))
            return true
        }
        guard isSwitchedOff else { return false }
        isSwitchedOff = false
        wakes += 1
        return true
    }

    private func send(_ event: RunEvent) {
        journal.append((JournalEvent(event), false))
        wakes += 1
    }

    private func add(_ call: Call) {
        var tool = AnyTool(name: "tool\(calls.count)", description: "Acts.", effect: call.effect) { _, _ in 1 }
        if call.needsApproval { tool.approval = .always }
        let step = StepOrder(tool)
        calls.append(call)
        wanted.append(step.call(at: wallTime))
        orders.append(step.order(for: wanted[wanted.count - 1]))
    }
}
