import HoldfastRuntime
import HoldfastValues

@testable import HoldfastRunCore

/// Performs the machine's actions in an ``ExecutorWorld``, and judges each effect by what a user was promised.
struct ExecutorWorker {
    typealias Action = ExecutorStateMachine.Action
    typealias Event = ExecutorStateMachine.Event

    /// Each keeps one fact from the machine, which is the same as removing the rules that read it.
    enum Mutant: CaseIterable {
        case missesCancellation, missesRefusedWrite, missesRefusedMark, missesRefusedWait, missesEffect, missesCutOff
        case missesHold, missesControls, missesWidth, missesCheck, dropsEffects
    }

    /// The worker has died, or a write has shown that it has lost the run.
    struct Gone: Error {}

    private struct Lease: CallLocking {
        let number: Int
        var token: FencingToken? { nil }

        func call(
            _ tool: AnyTool, _ arguments: JSONValue, _ context: ToolContext, body: @escaping AnyTool.Body
        ) async throws -> JSONValue { try await body(arguments, context) }
    }

    private enum Work { case check, attempt(hasActed: Bool) }

    private let world: ExecutorWorld
    private let mutant: Mutant?
    private var machine: ExecutorStateMachine
    private var table: CallTable
    private var pending: [JournalEvent] = []
    private var writeTime: Instant?
    /// The worker's view of the store.
    private var seen: Int
    private var wakes: Int
    private var isSwitchedOff = false
    private var isStopping = false
    private var isCutOff = false
    private var hasLostRun = false
    private var tasks: [(index: Int, work: Work)] = []
    private var ended: (work: Work, wasCutOff: Bool)?
    /// The lease that each call holds, and the calls that the store and the witness have let begin.
    private var leases: [Int: Int] = [:]
    private var leaseCount = 0
    private var permitted: Set<Int> = []
    private var marked: Set<Int> = []
    /// When the store wakes the run, once it waits.
    private(set) var due: WallTime?
    private(set) var roundTrips: [String] = []

    init(in world: ExecutorWorld, _ mutant: Mutant? = nil) {
        self.world = world
        self.mutant = mutant
        table = world.table
        seen = world.journal.count
        wakes = world.wakes
        machine = ExecutorStateMachine(table, isOnWorker: true, now: world.now)
    }

    mutating func execute() throws -> ExecutorStateMachine.Outcome {
        var event = Event.began
        for _ in 0..<3000 {
            let action = machine.receive(event, shownTable, facts)
            if case .leave(let outcome) = action { return try leave(outcome) }
            world.step()
            if world.fault(oneIn: 80) { throw Gone() }
            if world.fault(oneIn: 120) { isStopping = true }
            if world.fault(oneIn: 80) { isCutOff = true }
            if world.fault(oneIn: 120) { hasLostRun = true }
            event = try perform(action)
        }
        throw ExecutorWorld.Broken(promise: "the run gets on")
    }

    private var shownTable: CallTable {
        var shown = table
        if mutant == .missesCancellation { shown.forgetCancellation() }
        return shown
    }

    private var facts: ExecutorStateMachine.Facts {
        var facts = ExecutorStateMachine.Facts(orders: world.orders, now: world.now, wallTime: world.wallTime)
        if mutant == .dropsEffects { for index in facts.orders.indices { facts.orders[index].tool = Self.pureTool } }
        facts.width = mutant == .missesWidth ? 99 : world.width
        facts.isIndependent = world.caller == .program
        facts.hasAnswers = world.caller == .model
        facts.writeTime = writeTime
        facts.wakes = wakes
        facts.hasControls = isSwitchedOff && mutant != .missesControls
        facts.isStopping = isStopping
        facts.isCutOff = isCutOff && mutant != .missesCutOff
        facts.isCancellationAnnounced = world.isCancelled
        return facts
    }

    private static let pureTool = AnyTool(name: "read", description: "Reads.", effect: .pure) { _, _ in 1 }

    private mutating func leave(_ outcome: ExecutorStateMachine.Outcome) throws -> ExecutorStateMachine.Outcome {
        try world.require(leases.isEmpty || isCutOff, "a run that is left holds no lock")
        if case .left = outcome { try world.require(pending.isEmpty, "the next worker gets all results") }
        if outcome == .ended { try commit() }
        return outcome
    }

    private mutating func perform(_ action: Action) throws -> Event {
        switch action {
        case .advance(let index): return .advanced(advance(index), names: nil)
        case .record(let entry, _): record(entry)
        case .release(let indexes): for index in indexes { leases[index] = nil }
        case .prepare(let candidates, _): return prepare(candidates)
        case .applyControls(let attempts): return try applyControls(attempts)
        case .recordStarts(let attempts): for entry in starts(of: attempts) { record(entry) }
        case .commitStarts(let attempts):
            return try commitStarts(attempts) || mutant == .missesRefusedWrite ? .done : .declined
        case .takeBack(let attempts): putOff(attempts)
        case .markWitness(let attempts):
            return markWitness(attempts) || mutant == .missesRefusedMark ? .done : .declined
        case .start(let attempts): for attempt in attempts { try start(attempt) }
        case .exchange: return .exchanged(exchange())
        case .commit, .prepareWait: try commit()
        case .readNews: readNews()
        case .wait(let end): return try wait(until: end)
        case .settle(let index): return settle(index)
        case .checkBacklog: return world.oneIn(2) ? .done : .declined
        case .endTasks:
            try world.require(tasks.allSatisfy { world.calls[$0.index].effect == .pure }, "no effect is cut off")
            tasks = []
        case .suspend(_, let time, let known, _):
            try commit()
            due = time
            return wakes == known || mutant == .missesRefusedWait ? .done : .declined
        case .unwindBlockedCode, .readWakeCauses: return .declined
        case .returnReservations, .leave: throw ExecutorWorld.Broken(promise: "the run has no cap")
        }
        return .done
    }

    private mutating func record(_ entry: JournalEvent) {
        table.apply(entry.event, at: world.wallTime, details: entry.details)
        pending.append(entry)
        writeTime = writeTime ?? world.now.advanced(by: .milliseconds(2))
    }

    private mutating func commit() throws {
        if hasLostRun { throw Gone() }
        if !pending.isEmpty { roundTrips.append("journal") }
        world.write(pending)
        pending = []
        writeTime = nil
        readNews()
    }

    private mutating func readNews() {
        for (entry, isOfWorker) in world.journal[seen...] where !isOfWorker {
            table.apply(entry.event, at: world.wallTime)
        }
        seen = world.journal.count
        wakes = world.wakes
    }

    private mutating func advance(_ index: Int) -> CallTable.Action {
        while true {
            let action = table.action(for: index, world.orders[index], twin: nil, now: world.wallTime)
            guard case .record(let entry) = action else { return action }
            record(entry)
        }
    }

    private mutating func prepare(_ candidates: [ExecutorStateMachine.Candidate]) -> Event {
        var attempts: [AgentLoop.PlannedCall] = []
        var checking: [Int] = []
        for candidate in candidates {
            let index = candidate.index
            if world.calls[index].needsCheck, candidate.locks == nil {
                leaseCount += 1
                leases[index] = leaseCount
                roundTrips.append("check")
                tasks.append((index, .check))
                checking.append(index)
                continue
            }
            var context = ToolContext(runID: "run", step: 1, index: index, attempt: table[index].attempts.count + 1)
            context.locking = candidate.locks
            let tool = mutant == .missesEffect ? Self.pureTool : world.orders[index].tool
            attempts.append(
                AgentLoop.PlannedCall(call: table[index].wanted, tool: tool, arguments: [:], context: context))
        }
        return .prepared(attempts, checking: mutant == .missesCheck ? [] : checking)
    }

    private func effects(among attempts: [AgentLoop.PlannedCall]) -> [Int] {
        attempts.map(\.context.index).filter { world.calls[$0].effect != .pure }
    }

    private mutating func applyControls(_ attempts: [AgentLoop.PlannedCall]) throws -> Event {
        guard let index = effects(among: attempts).first else { return .permitted(attempts) }
        isSwitchedOff = world.isSwitchedOff
        guard isSwitchedOff else { return .declined }
        machine.polled.markPolled(table.place(index))
        let hold = Blockage(
            reason: "held", run: nil, until: world.wallTime.advanced(by: .seconds(86_400)), obstacle: .hold)
        record(JournalEvent(.blocked(table.place(index), hold)))
        leases[index] = nil
        // The write that closes the call's claims may bring the news that the switch is released.
        if world.oneIn(2) { world.help() }
        try commit()
        return mutant == .missesHold ? .declined : .held(index)
    }

    private func starts(of attempts: [AgentLoop.PlannedCall]) -> [JournalEvent] {
        attempts.map { JournalEvent(.called(table.place($0.context.index), attempt: $0.context.attempt)) }
    }

    private mutating func commitStarts(_ attempts: [AgentLoop.PlannedCall]) throws -> Bool {
        if hasLostRun { throw Gone() }
        guard wakes == world.wakes, isSwitchedOff == world.isSwitchedOff || effects(among: attempts).isEmpty else {
            isSwitchedOff = world.isSwitchedOff
            readNews()
            return false
        }
        for entry in starts(of: attempts) { record(entry) }
        try commit()
        // The reply is lost, and a cancellation overtakes the repeated write.
        if world.fault(oneIn: 20) { world.cancel() }
        readNews()
        if !world.isCancelled, !world.isSwitchedOff { permitted.formUnion(effects(among: attempts)) }
        return true
    }

    private mutating func putOff(_ attempts: [AgentLoop.PlannedCall]) {
        for context in attempts.map(\.context) {
            permitted.remove(context.index)
            record(
                JournalEvent(.deferred(table.place(context.index), .until(world.wallTime), attempt: context.attempt)))
        }
    }

    private mutating func markWitness(_ attempts: [AgentLoop.PlannedCall]) -> Bool {
        let effects = effects(among: attempts)
        if effects.isEmpty { return true }
        roundTrips.append("witness")
        guard !world.fault(oneIn: 10) else {
            putOff(attempts)
            return false
        }
        marked.formUnion(effects)
        return true
    }

    private mutating func start(_ attempt: AgentLoop.PlannedCall) throws {
        let index = attempt.context.index
        let call = world.calls[index]
        try world.require(!tasks.contains { $0.index == index }, "a call has one attempt at a time")
        try world.require(!call.needsApproval || world.approved.contains(index), "a person has approved the call")
        let hasActed = call.effect != .pure && !world.fault(oneIn: 10)
        if call.effect != .pure {
            try world.require(permitted.remove(index) != nil, "the store has the start, and no cancellation or switch")
            try world.require(marked.remove(index) != nil, "the witness knows of the effect")
            let isChecked = leases[index] != nil && leases[index] == (attempt.context.locking as? Lease)?.number
            try world.require(isChecked || !call.needsCheck, "the call has held its locks since its check")
        }
        if hasActed { world.effects[index, default: 0] += 1 }
        try world.require(call.effect.isRepeatable || world.effects[index, default: 0] <= 1, "an effect happens once")
        tasks.append((index, .attempt(hasActed: hasActed || call.effect == .pure)))
        let wanted = tasks.count { !table[$0.index].isWithdrawn || world.calls[$0.index].effect != .pure }
        try world.require(wanted <= world.width, "no more calls run at once than the code allows")
    }

    /// The code of a workflow may cancel a step.
    private mutating func exchange() -> CodeStatus {
        var status = CodeStatus()
        guard world.caller == .program, table.cancellation == nil, let index = table.openIndexes.last,
            !table[index].isWithdrawn, world.fault(oneIn: 30)
        else { return status }
        machine.polled.reset(table.place(index))
        record(JournalEvent(.withdrawn(table.place(index))))
        status.firstChange = index
        return status
    }

    private mutating func wait(until end: Instant?) throws -> Event {
        if let end, tasks.isEmpty || world.hasDelays && world.oneIn(4) {
            world.sleep(until: end)
            return .done
        }
        try world.require(!tasks.isEmpty, "something ends each wait")
        let task = tasks.remove(at: world.roll(tasks.count))
        ended = (task.work, isCutOff)
        return .taskEnded(task.index, isConclusive: !isCutOff)
    }

    private mutating func settle(_ index: Int) -> Event {
        let order = world.orders[index]
        let isCutOff = ended?.wasCutOff == true
        guard case .attempt(let hasActed) = ended?.work else {
            if let lease = leases[index], !isCutOff {
                record(JournalEvent(.observed(table.place(index), CallObservation())))
                return .passedCheck(Lease(number: lease))
            }
            record(table.end(index, order, .failed("the check was cut off")))
            return .done
        }
        let isKnown = hasActed && !isCutOff && !world.fault(oneIn: 10)
        let pause = Duration.milliseconds(world.oneIn(2) ? 200 : 60_000)
        let retry = order.tool.effect.isRepeatable && !isCutOff ? world.wallTime.advanced(by: pause) : nil
        let outcome: ToolOutcome = isKnown ? .succeeded(1) : .unknown("no answer")
        record(table.event(after: outcome, spent: TokenUsage(), index, order, stoppedBy: nil) { retry })
        leases[index] = nil
        return .done
    }
}
