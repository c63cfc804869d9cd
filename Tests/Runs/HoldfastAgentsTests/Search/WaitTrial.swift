import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastTesting
import TestWorld

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore
@testable import HoldfastWorkflows

/// One seed of ``WaitSearchTests``. Workers die in steps, after their runs have begun to wait, and with lost replies.
struct WaitTrial: Sendable {
    private struct Call: Decodable { let run: String }

    let violations = Kept<[SearchViolation]>([])
    private let server: RedisConfiguration
    private let digests: (old: String, new: String)?
    private let keys: RQKeys
    private let runs: AgentRuns
    private let random: Kept<SeededGenerator>
    /// A run fails after four crashes without progress.
    private let kills = Kept(3)

    init(seed: UInt64, server: RedisConfiguration, digests: (old: String, new: String)?, people: RedisClient) throws {
        (self.server, self.digests, random) = (server, digests, Kept(SeededGenerator(seed: seed)))
        keys = try RQKeys(prefix: "s" + people.runtime.randomHex(bytes: 6))
        runs = AgentRuns(people, keys: keys)
    }

    /// No more runs are inside their step than the limits allow, all end, and none leaves a slot or a place behind.
    func searchLimits() async throws {
        let (most, ids) = (draw(1...2), (0..<draw(4...8)).map { "\(draw(0...2))-\($0)" })
        let limits = RunLimits(
            concurrency: RunConcurrency(runs: most, perContext: draw(0...1) == 0 ? [:] : ["customer": 1]),
            rate: draw(0...2) == 0 ? RunLimits.Rate(runs: 2, per: .milliseconds(20)) : nil)
        let inside = Kept<[String: SearchMachine]>([:])
        for id in ids {
            var request = RunRequest(agent: "trial", input: "go")
            request.context.values = ["customer": String(id.prefix(1))]
            try await runs.start(request, id: id)
        }
        var victims = ids.filter { _ in draw(0...3) == 0 }
        try await supervise({ machine in
            var workflow = Workflow<String, String>("trial") { run, _ in
                try await run.step("work", .idempotent) { (call: ToolContext) in
                    try await machine.checkLife()
                    inside.change { inside in
                        inside = inside.filter { !$0.value.state.value.isDead }
                        inside[call.runID] = machine
                        let customers = Set(inside.keys.map { $0.prefix(1) }).count
                        if inside.count > most || !limits.concurrency.perContext.isEmpty && customers < inside.count {
                            if !machine.state.value.isDead { violate(.limit, "\(inside.keys) run under \(limits)") }
                        }
                    }
                    try await strike(machine)
                    try await LiveRuntime().sleep(for: .milliseconds(draw(0...30)))
                    inside.change { if $0[call.runID] === machine { $0[call.runID] = nil } }
                }
                return "done"
            }
            workflow.limits = limits
            return workflow.program
        }) { if draw(0...2) == 0, let victim = victims.popLast() { _ = try await runs.cancel(victim) } }
        if let failed = try await runs.list([.failed]).first { violate(.progress, "\(failed.id) has failed") }
        for kind in ["slot", "rate-line"] {
            let left = try await runs.client.send(RedisCommand("KEYS", RedisArgument("\(keys.prefix):hf:\(kind)*")))
            if left.array?.isEmpty == false { violate(.progress, "the runs have left \(left)") }
        }
    }

    /// An event that came before a wait is received by it. Every other one is received once, or listed as unused. With
    /// a thread, the next run gets it.
    func searchEvents() async throws {
        let (early, late, timeout) = (draw(0...2), draw(0...2), Duration.milliseconds(draw(0...1)))
        let (request, forwards) = (RunRequest(agent: "trial", input: "go", thread: "t"), draw(0...1) == 0)
        let first =
            forwards ? try await runs.send("item", -1, orStart: request) : try await runs.start(request).id
        var others = Array(20..<20 + draw(0...3))
        @Sendable func send(_ numbers: Range<Int>) async {
            // The run may be over.
            for number in numbers {
                _ = try? await runs.send("item", .integer(Int64(number)), to: first, key: "\(number)")
            }
        }
        try await supervise({ machine in
            Workflow<String, [Int]>("trial") { run, _ in
                try await run.step("prepare", .idempotent) { if run.id == first { await send(0..<early) } }
                var items: [Int] = []
                while let item = try await run.receive("item", as: Int.self, timeout: timeout) {
                    items.append(item)
                    try await strike(machine)
                }
                if run.id == first { await send(10..<10 + late) }
                try await strike(machine)
                return items
            }.program
        }) { if let number = others.popLast() { await send(number..<number + 1) } }
        var (sent, received, unused): ([Int], [Int], Int) = ([], [], 0)
        for info in try await runs.list(Set(RunStatus.allCases)) {
            let entries = try await runs.entries(of: info.id)
            guard case .finished(let end)? = entries.last?.event, end.status == .completed else {
                return violate(.progress, "\(info.id) is \(info.status)")
            }
            let items = try JSONValue(text: end.text ?? "").array?.compactMap { $0.integer.map { Int($0) } } ?? []
            (received, unused) = (received + items, unused + end.unused.count)
            guard info.id == first else { continue }
            for case .sent(_, let data, _) in entries.map(\.event) { sent.append(Int(data.integer ?? 0)) }
            if !Set(0..<early).isSubset(of: items) { violate(.event, "a wait has timed out, and got only \(items)") }
        }
        if Set(received).count < received.count || received.count + unused != sent.count || forwards && unused > 0 {
            violate(.event, "of \(sent), \(received) were received and \(unused) unused")
        }
    }

    /// Lets machines work until all is at rest.
    private func supervise(
        _ program: @escaping @Sendable (SearchMachine) -> RunProgram, meanwhile: () async throws -> Void
    ) async throws {
        try await SearchFleet.with(
            server, digests: digests, keys: keys, people: runs.client, work: { await work($0, program($0)) }
        ) { fleet in
            while violations.value.isEmpty {
                try await meanwhile()
                guard let census = try await fleet.advance(), !census.isBusy else { continue }
                if census.hasLiveRuns {
                    violate(.progress, "\(try await runs.list([.waiting]).map(\.id)) wait for ever")
                }
                return
            }
        }
    }

    private func work(_ machine: SearchMachine, _ program: RunProgram) async {
        let own = AgentRuns(machine.client, keys: keys)
        let service = AgentRuns.Service(runs: own, directory: { _ in .program(program) }, observe: { _, _ in })
        var handlers = HandlerRegistry()
        handlers.register(RunScripts.function) { (call: Call, context: JobContext) in
            _ = try await service.execute(call.run, in: own.store.part(of: context), LeaseHolder(context))
            try await strike(machine)
        }
        own.serveCallbacks(in: &handlers)
        await machine.run(handlers, keys: keys)
    }

    private func strike(_ machine: SearchMachine) async throws {
        var isDue = draw(0...5) == 0
        kills.change { left in
            isDue = isDue && left > 0
            if isDue { left -= 1 }
        }
        guard isDue else { return }
        if draw(0...2) == 0 { return machine.loseReplies(andDie: true) }
        try await machine.die()
    }

    private func draw(_ range: ClosedRange<Int>) -> Int {
        var number = 0
        random.change { number = Int.random(in: range, using: &$0) }
        return number
    }

    private func violate(_ rule: SearchRule, _ description: String) {
        violations.change { $0.append(SearchViolation(rule: rule, description: description)) }
    }
}
