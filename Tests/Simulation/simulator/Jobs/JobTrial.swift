import HoldfastHistory
import HoldfastRedis
import HoldfastRuntime

@testable import HoldfastChaos
@testable import HoldfastJobs

/// Workers execute plain, delayed, failing and dependent jobs, each with one effect under its idempotency key.
final class JobTrial: @unchecked Sendable {
    private struct Order: Codable, Sendable {
        let milliseconds: Int
        let failsAtFirst: Bool
        let after: String?
    }

    /// The scripts that producers and workers call by themselves.
    static let scripts: [RedisScript] = [
        JobScripts.enqueue, JobScripts.register, JobScripts.take, JobScripts.complete, JobScripts.promote,
        JobScripts.renew, JobScripts.repair, JobScripts.returnLostTakes, JobScripts.wake, JobScripts.deregister,
    ]

    private let main: Machine
    private var keys: Set<String> = []
    private var done: Set<String> = []
    private var enqueued: [String: Instant] = [:]

    init(_ main: Machine) { self.main = main }

    func run() async throws {
        Server(at: "store")
        let queue = try Queue("effects", client: try main.client(of: "store", scripts: JobScripts.all))
        let fleet = Fleet(world.draw(1...3), work)
        let nemesis = Nemesis(
            [.kill, .pause, .reset, .delay, .cut, .restart, .drift], most: world.draw(1...8),
            gap: world.pick([100, 600]), lease: WorkerProcess.lease, on: fleet, from: main
        ) { ["store"] }
        if world.oneIn(2) { nemesis.restartServer(after: world.pick(Self.scripts)) }
        let count = world.draw(3...14)
        for number in 0..<count {
            try await enqueue(number, in: queue)
            try await main.sleep(for: world.milliseconds(0...60))
        }
        let orphan = world.oneIn(2) ? try await orphan(of: count - 1, beside: queue) : nil
        let deadline = main.now.advanced(by: .seconds(120))
        try await main.wait(every: .milliseconds(200)) {
            let counts = try await main.untilAnswered(queue.counts)
            return counts.unended + counts.deferred == 0 && nemesis.isCalm || main.now > deadline
        }
        nemesis.stop()
        // The mutant `two-step-claim` may have a job in its hands.
        try await main.wait { try await main.untilAnswered(queue.counts).unended == 0 || main.now > deadline }
        if let orphan {
            let status = try await main.untilAnswered { try await queue.fetch(orphan)?.status }
            if status == .canceled { world.reach("dependency lost") }
            if status == .queued { world.violate(.jobs, "\(orphan) may run, although its dependency never has") }
        }
        try await main.untilAnswered(JobWitness(queue: queue, history: main.history).testify)
        world.judge(.jobs, JobCheck.judge(try History(world.record.history)))
    }

    /// Enqueues a job that waits for the last one, and for one that expires or is deleted. Nobody serves their queue.
    private func orphan(of last: Int, beside served: Queue) async throws -> JobID {
        let queue = try Queue("unserved", client: served.client)
        let (lost, child) = (try JobID("lost"), try JobID("orphan"))
        let jobs = [
            try NewJob("f", options: [.id(lost), .queueTTL(.seconds(1))]),
            try NewJob("f", options: [.id(child), .after(lost, try JobID("job-\(last)"))]),
        ]
        try await main.untilAnswered {
            do throws(JobsError) { try await queue.enqueue(jobs) } catch  where error.code == .alreadyLive {}
        }
        if world.oneIn(2) { _ = try? await JobAdministration(served.client).delete(lost) }
        return child
    }

    private func enqueue(_ number: Int, in queue: Queue) async throws {
        var options = JobOptions()
        options.id = try JobID("job-\(number)")
        options.retry = .init(maximum: 20)
        options.resultTTL = .forever
        options.atFront = world.oneIn(6)
        if world.oneIn(6) { options.start = .after(world.milliseconds(0...2000)) }
        let after = number > 0 && options.start == nil && world.oneIn(4) ? "job-\(world.draw(0...number - 1))" : nil
        options.dependencies = try after.map { [try JobID($0)] } ?? []
        let order: [String: any Encodable] = [
            "milliseconds": world.draw(0...(world.oneIn(12) ? 2500 : 100)), "failsAtFirst": world.oneIn(6),
            "after": after,
        ]
        let job = try NewJob("effect", keywords: order, options: options)
        enqueued["job-\(number)"] = main.now
        let operation = main.history.begin(HistoryFunction.enqueue, [.text("job-\(number)")])
        _ = try await main.untilAnswered { try await queue.enqueueOnce(job) }
        main.history.end(operation, .ok)
    }

    /// A living worker keeps its job for a whole lease, which cannot have begun before the job was enqueued.
    private func judge(_ recovery: HoldfastJobs.Recovery) {
        guard let since = enqueued[recovery.jobID.text], since.duration(to: main.now) < WorkerProcess.lease * 0.9 else {
            return
        }
        world.reach("taken over at once")
        if world.machines.contains(where: { $0.hostName == recovery.workerName }) {
            world.violate(.jobs, "\(recovery.jobID) was taken from \(recovery.workerName), which lives")
        }
    }

    @Sendable private func work(_ machine: Machine) async throws {
        let process = try WorkerProcess(machine)
        var handlers = HandlerRegistry()
        handlers.register("effect") { [self] (order: Order, context: JobContext) in
            try await machine.sleep(for: .milliseconds(order.milliseconds))
            if let after = order.after, !done.contains(after) {
                world.violate(.jobs, "\(context.jobID) has run before \(after), on which it depends")
            }
            let key = world.mutant == .keyOff ? context.executionID : context.idempotencyKey(step: "effect")
            if keys.insert(key).inserted {
                machine.history.note(.witness, HistoryFunction.effect, [.text(context.jobID.text)])
            }
            let isFirst = done.insert(context.jobID.text).inserted
            if order.failsAtFirst, isFirst { throw Unexpected("it fails once") }
        }
        let recorder = JobRecorder(machine.history)
        if world.oneIn(3) {
            world.after(world.milliseconds(1...1500)) { machine.add { process.stop(atOnce: world.oneIn(2)) } }
        }
        try await withThrowingTaskGroup(of: Void.self) { [handlers] group in
            if world.mutant == .twoStepClaim {
                group.addTask { try await TwoStepClaim("effects", process.client, runtime: machine).run() }
            }
            try await process.run(handlers, queues: ["effects"], concurrency: world.draw(1...4)) { [self] event in
                recorder.record(event)
                if case .recovered(let job) = event { judge(job) }
            }
            group.cancelAll()
        }
    }
}
