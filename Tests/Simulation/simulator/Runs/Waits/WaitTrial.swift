import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore
@testable import HoldfastWorkflows

/// Runs wait for their limits or for events. Workers die in steps, after their runs have begun to wait, and with lost
/// replies.
final class WaitTrial: @unchecked Sendable {
    private struct Call: Decodable { let run: String }

    private let site: RunSite
    /// A run fails after four crashes without progress.
    private var kills: Int = 3
    /// The workers of the runs that are inside their step.
    private var inside: [String: Machine] = [:]

    init(_ main: Machine) throws { site = try RunSite(main) }

    private var runs: AgentRuns { site.runs }

    /// No more runs are inside their step than the limits allow, all end, and none leaves a slot or a place behind.
    func searchLimits() async throws {
        let (most, ids) = (world.draw(1...2), (0..<world.draw(4...8)).map { "\(world.draw(0...2))-\($0)" })
        let limits = RunLimits(
            concurrency: RunConcurrency(runs: most, perContext: world.draw(0...1) == 0 ? [:] : ["customer": 1]),
            rate: world.draw(0...2) == 0 ? RunLimits.Rate(runs: 2, per: .milliseconds(20)) : nil)
        for id in ids {
            var request = RunRequest(agent: "trial", input: "go")
            request.context.values = ["customer": String(id.prefix(1))]
            try await runs.start(request, id: id)
        }
        var victims = ids.filter { _ in world.draw(0...3) == 0 }
        try await supervise({ process in
            var workflow = Workflow<String, String>("trial") { run, _ in
                try await run.step("work", .idempotent) { (call: ToolContext) in
                    let machine = process.machine
                    self.inside = self.inside.filter { !$0.value.isDead }.merging([call.runID: machine]) { $1 }
                    let ids = self.inside.keys
                    let customers = Set(ids.map { $0.prefix(1) }).count
                    if ids.count > most || !limits.concurrency.perContext.isEmpty && customers < ids.count {
                        world.violate(.limit, "\(ids) run under \(limits)")
                    }
                    try await self.strike(process)
                    defer { if self.inside[call.runID] === machine { self.inside[call.runID] = nil } }
                    try await machine.sleep(for: world.milliseconds(0...30))
                }
                return "done"
            }
            workflow.limits = limits
            return workflow.program
        }) { if world.draw(0...2) == 0, let victim = victims.popLast() { _ = try await runs.cancel(victim) } }
        if let failed = try await runs.list([.failed]).first { world.violate(.progress, "\(failed.id) has failed") }
        for kind in ["slot", "rate-line"] {
            let left = try await runs.client.send(RedisCommand("KEYS", RedisArgument("rq:hf:\(kind)*")))
            if left.array?.isEmpty == false { world.violate(.progress, "the runs have left \(left)") }
        }
    }

    /// An event that came before a wait is received by it. Every other one is received once, or listed as unused. With
    /// a thread, the next run gets it.
    func searchEvents() async throws {
        let (early, late, timeout) = (world.draw(0...2), world.draw(0...2), Duration.milliseconds(world.draw(0...1)))
        let (request, forwards) = (RunRequest(agent: "trial", input: "go", thread: "t"), world.draw(0...1) == 0)
        let first =
            forwards ? try await runs.send("item", -1, orStart: request) : try await runs.start(request).id
        var others = Array(20..<20 + world.draw(0...3))
        @Sendable func send(_ numbers: Range<Int>, by client: RedisClient) async {
            // The run may be over.
            for number in numbers {
                _ = try? await AgentRuns(client).send("item", .integer(Int64(number)), to: first, key: "\(number)")
            }
        }
        try await supervise({ process in
            Workflow<String, [Int]>("trial") { run, _ in
                try await run.step("prepare", .idempotent) {
                    if run.id == first { await send(0..<early, by: process.client) }
                }
                var items: [Int] = []
                while let item = try await run.receive("item", as: Int.self, timeout: timeout) {
                    items.append(item)
                    try await self.strike(process)
                }
                if run.id == first { await send(10..<10 + late, by: process.client) }
                try await self.strike(process)
                return items
            }.program
        }) { if let number = others.popLast() { await send(number..<number + 1, by: runs.client) } }
        var (sent, received, unused): ([Int], [Int], Int) = ([], [], 0)
        for info in try await runs.list(Set(RunStatus.allCases)) {
            let entries = try await runs.entries(of: info.id)
            guard case .finished(let end)? = entries.last?.event, end.status == .completed else {
                return world.violate(.progress, "\(info.id) is \(info.status)")
            }
            let items = try JSONValue(text: end.text ?? "").array?.compactMap { $0.integer.map { Int($0) } } ?? []
            (received, unused) = (received + items, unused + end.unused.count)
            guard info.id == first else { continue }
            for case .sent(_, let data, _) in entries.map(\.event) { sent.append(Int(data.integer ?? 0)) }
            if !Set(0..<early).isSubset(of: items) {
                world.violate(.event, "a wait has timed out, and got only \(items)")
            }
        }
        if Set(received).count < received.count || received.count + unused != sent.count || forwards && unused > 0 {
            world.violate(.event, "of \(sent), \(received) were received and \(unused) unused")
        }
    }

    /// Lets workers work until all is at rest.
    private func supervise(
        _ program: @escaping @Sendable (WorkerProcess) -> RunProgram, meanwhile: () async throws -> Void
    ) async throws {
        _ = site.startWorkers(faults: [.reset]) { try await self.work($0, program($0)) }
        var census: RunSite.Census
        repeat {
            try await meanwhile()
            census = try await site.advance()
        } while census.isBusy
        guard census.hasLiveRuns else { return }
        world.violate(.progress, "\(try await runs.list([.waiting]).map(\.id)) wait for ever")
    }

    private func work(_ process: WorkerProcess, _ program: RunProgram) async throws {
        let own = AgentRuns(process.client)
        let service = AgentRuns.Service(runs: own, directory: { _ in .program(program) }, observe: { _, _ in })
        var handlers = HandlerRegistry()
        handlers.register(RunScripts.function) { (call: Call, context: JobContext) in
            _ = try await service.execute(call.run, in: own.store.part(of: context), LeaseHolder(context))
            try await self.strike(process)
        }
        own.serveCallbacks(in: &handlers)
        try await process.run(handlers)
    }

    private func strike(_ process: WorkerProcess) async throws {
        guard kills > 0, world.oneIn(6) else { return }
        kills -= 1
        if world.oneIn(3) { return process.loseReplies(andDie: true) }
        try await process.machine.die()
    }
}
