import HoldfastRedis
import HoldfastRuntime
import Synchronization

@testable import HoldfastJobs

/// A worker of jobs or runs on a simulated machine.
final class WorkerProcess: @unchecked Sendable {
    static let lease: Duration = .seconds(2)

    let machine: Machine
    let client: RedisClient
    /// Whether the machine only seems dead, and can still send a request.
    var isPaused: Bool = false
    /// The step in the middle of which the worker was asked to stop.
    private(set) var lastStep: (node: String, number: Int)?
    private var worker: Worker?
    private var isStopping: Bool = false

    init(_ machine: Machine) throws {
        self.machine = machine
        client = try machine.client(of: "store", scripts: JobScripts.all)
    }

    /// Works until it is stopped, or cannot reach the store at its start.
    func run(
        _ handlers: HandlerRegistry, queues: [String] = ["agents", "jobs"], concurrency: Int = 16,
        observe: @escaping @Sendable (WorkerEvent) -> Void = { _ in }
    ) async throws {
        var configuration = WorkerConfiguration()
        configuration.name = machine.hostName
        configuration.concurrency = concurrency
        configuration.lease = Self.lease
        configuration.crashLimit = 50
        configuration.logsEvents = false
        let worker = try Worker(
            queues: try queues.map { try QueueName($0) }, client: client, handlers: handlers,
            configuration: configuration,
            observe: { [self] event in
                tell(event)
                observe(event)
            })
        self.worker = worker
        try? await worker.run()
    }

    func shutdown(in step: (node: String, number: Int)?) {
        guard !isStopping, let worker else { return }
        isStopping = true
        lastStep = step
        world.tell("\(machine.hostName) is asked to stop")
        guard world.mutant == .stoppingWorkerGoesOn else { return worker.shutdown() }
        _ = worker.state.withLock { $0.machine.requestShutdown(atOnce: false, machine.now) }
        worker.drainRequest.resolve(true)
        worker.loopWakeUp.signal()
    }

    /// A worker that stops at once gives its jobs back.
    func stop(atOnce: Bool) {
        shutdown(in: nil)
        if atOnce { worker?.shutdown() }
    }

    /// The store's next replies are lost with their connection, or with the whole machine.
    func loseReplies(andDie dies: Bool) {
        world.tell("\(machine.hostName) loses its next replies\(dies ? ", and dies" : "")")
        machine.losesReplies = true
        world.after(.milliseconds(10)) { [machine] in
            machine.losesReplies = false
            if dies { machine.kill() }
        }
    }

    private func tell(_ event: WorkerEvent) {
        let path: String
        switch event {
        case .recovered: path = "job recovered"
        case .staleCompletionRefused: path = "stale completion refused"
        case .leaseLost: path = "job lease lost"
        case .failed: path = "job retried"
        case .returned: path = "job given back"
        default: return
        }
        world.reach(path)
        world.tell("\(machine.hostName): \(path)")
    }
}
