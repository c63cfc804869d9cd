import HoldfastHistory
import HoldfastLocks
import HoldfastRuntime
import Logging

@testable import HoldfastChaos

/// A worker of chaos on a simulated machine. Beside its counters it takes the kinds of locks that chaos leaves out.
struct LockClient: Sendable {
    static let label: String = "simulated-client"

    let machine: Machine
    let hosts: [String]
    let workload: Workload

    static func configuration(of hosts: [String]) throws -> LockClusterConfiguration {
        var configuration = try LockClusterConfiguration(urls: hosts.map { "redis://\($0)" })
        configuration.label = label
        return configuration
    }

    func run() async throws {
        guard let locks = try await connect() else { return }
        let settings = WorkerSettings(workload, store: "", mutant: world.mutant == .fenceOff ? .fenceOff : nil)
        let seat = WorkerSeat(
            name: machine.hostName, directory: "", settings: settings, programLine: "",
            store: try machine.client(of: "store"), locks: locks, history: machine.history, runtime: machine,
            log: Logger(label: "simulator"))
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { try await RegisterWork(seat).run() }
            if workload.kind != .leader, world.oneIn(2) { group.addTask { try await takeOtherKinds(locks) } }
            guard world.mutant == .rejoinAtOnce else { return }
            let admission = try RashAdmission(hosts.map { "redis://\($0)" }, transport: machine, runtime: machine)
            group.addTask { await admission.run() }
        }
    }

    /// - Returns: Nil if no majority has answered. The process then ends, and is started again.
    private func connect() async throws -> LockCluster? {
        var configuration = try Self.configuration(of: hosts)
        configuration.asks = world.pick(LockClusterConfiguration.Asking.allCases)
        let recorder = LockRecorder(history: machine.history)
        let thief =
            world.mutant == .releaseWithoutCompare
            ? try BlindRelease(hosts.map { "redis://\($0)" }, transport: machine, runtime: machine) : nil
        return try? await LockCluster.connect(
            configuration, transport: machine, runtime: machine,
            observe: { event in
                recorder.record(event)
                thief?.observe(event)
                tell(event)
            })
    }

    private func tell(_ event: LockEvent) {
        switch event {
        case .acquired(let lease, _):
            if lease.rounds > 1 { world.reach("several rounds") }
            if lease.mode == .shared { world.reach("reader") }
        case .lost(let lease, let reason):
            world.reach("lease lost")
            world.tell(
                "\(machine.hostName) loses \(lease.names[0].text) with token \(lease.token): \(reason.prefix(150))")
        default: break
        }
    }

    private func takeOtherKinds(_ locks: LockCluster) async throws {
        let ttl = workload.lockTTL
        let names = ["counter-1", "counter-2"]
        @Sendable func hold(_ kind: String) async throws {
            world.reach(kind)
            try await machine.sleep(for: machine.jitter(upTo: ttl / 2))
        }
        while true {
            switch world.draw(1...3) {
            case 1:
                try? await locks.withLocks(names, ttl: ttl, wait: .upTo(ttl)) { _ in try await hold("several names") }
            case 2:
                try? await locks.withSlot(of: "pool", slots: 2, ttl: ttl, wait: .upTo(ttl)) { _ in
                    try await hold("slot")
                }
            default:
                try? await locks.withLock(names[0], ttl: ttl, wait: .upTo(ttl), reentrant: true) { outer in
                    try await locks.withLock(names[0], ttl: ttl, reentrant: true) { inner in
                        if inner.token != outer.token { world.violate(.tokens, "a re-entry has got another token") }
                        try await hold("re-entry")
                    }
                }
            }
            try await machine.sleep(for: machine.jitter(upTo: ttl))
        }
    }
}
