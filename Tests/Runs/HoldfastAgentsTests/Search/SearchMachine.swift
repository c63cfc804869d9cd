import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows
import LockFaults
import Synchronization
import TestWorld

@testable import HoldfastAgents
@testable import HoldfastJobs
@testable import HoldfastRunCore
@testable import HoldfastRunStore

/// A worker of runs and jobs in the test's process, with a connection of its own that can die.
final class SearchMachine: Sendable {
    struct State {
        var worker: Worker?
        var isDead = false
        /// Whether the machine only seems dead to the store, and can still send a request.
        var isPaused = false
        var isStopping = false
        /// The step in the middle of which the worker was asked to stop.
        var lastStep: (node: String, number: Int)?
        /// Set while replies are held back: whether the machine dies instead of getting them.
        var diesWithReplies: Bool?
    }

    let name = LiveRuntime().randomHex(bytes: 6)
    let client: RedisClient
    let link: FaultyLink
    let state = Kept(State())

    /// - Parameter digests: Those of a script and of its mutant.
    init(_ server: RedisConfiguration, digests: (old: String, new: String)?) {
        let transport = FaultyTransport()
        link = transport.link(to: server.address)
        if let digests { link.replace(digests.old, with: digests.new) }
        client = RedisClient(server, transport: transport)
    }

    var getsReplies: Bool { !state.value.isDead && state.value.diesWithReplies == nil }

    /// Works until it is stopped or dies.
    func run(_ world: SearchWorld) async {
        var runs = AgentRuns(client, keys: world.keys)
        runs.processes = world.processes(of: self)
        let cast = SearchCast(world: world, machine: self, runs: runs)
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, names: [], observe: { _, _ in }, performer: { try cast.performer(named: $0.agent) })
        for intent in world.plan.root.family.flatMap(\.intents) {
            handlers.register(intent.name) { (_: SearchCast.Arguments, context: JobContext) in
                try await world.deliver(intent, key: context.jobID.text, on: self)
            }
        }
        await run(handlers, keys: world.keys)
    }

    func run(_ handlers: HandlerRegistry, keys: RQKeys) async {
        var configuration = WorkerConfiguration()
        (configuration.name, configuration.concurrency, configuration.logsEvents) = (name, 16, false)
        // The search decides when leases end and when scheduled jobs are due.
        (configuration.lease, configuration.maintenanceInterval) = (.seconds(600), .seconds(60))
        (configuration.grace, configuration.unwinding) = (.seconds(600), .zero)
        let worker = try? Worker(
            queues: [.agents, QueueName("jobs")], client: client, handlers: handlers, configuration: configuration,
            keys: keys)
        state.change { state in
            state.worker = worker
            if state.isStopping || state.isDead { worker?.shutdown() }
        }
        try? await worker?.run()
        await client.close()
    }

    /// Runs `body` unless the machine is dead. It does not die meanwhile.
    func whileAlive(_ body: () -> Void) -> Bool {
        var isAlive = false
        state.change { state in
            isAlive = !state.isDead
            if isAlive { body() }
        }
        return isAlive
    }

    func kill() {
        state.change { $0.isDead = true }
        link.cut()
    }

    /// Kills the machine from one of its tasks, which then does nothing more.
    func die() async throws -> Never {
        kill()
        try await Gate().pass()
        throw CancellationError()
    }

    func checkLife() async throws { if state.value.isDead { try await die() } }

    /// - Parameter isSilent: Whether the handlers learn nothing of it.
    func shutdown(in step: (node: String, number: Int)? = nil, isSilent: Bool = false) {
        state.change { state in
            if state.isStopping { return }
            (state.isStopping, state.lastStep) = (true, step)
            guard let worker = state.worker else { return }
            guard isSilent else { return worker.shutdown() }
            _ = worker.state.withLock { $0.machine.requestShutdown(atOnce: false, client.runtime.now) }
            worker.drainRequest.resolve(true)
            worker.loopWakeUp.signal()
        }
    }

    func loseReplies(andDie dies: Bool) {
        link.hold(replies: true)
        state.change { $0.diesWithReplies = dies }
    }

    /// Ends what ``loseReplies(andDie:)`` has begun.
    func dropHeldReplies() {
        var dies: Bool?
        state.change { dies = $0.diesWithReplies.take() }
        guard let dies, !state.value.isDead else { return }
        if dies { return kill() }
        link.cut()
        link.heal()
    }
}
