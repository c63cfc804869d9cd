import HoldfastCluster
import HoldfastHistory
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

/// Makes probes, one after the other.
struct ProbeRun {
    /// The command line of the adapter.
    let adapter: String
    let library: Verification.Library
    let nodes: [String]
    let store: String
    let directory: String
    let runtime: any Runtime
    /// Called before each probe.
    let announce: (Probe) -> Void

    /// A lease must outlast the start of a server.
    private static let restartLease: Duration = .seconds(4)
    /// A bare majority needs each of its nodes, so one late answer hides the mistake for a whole scene.
    private static let scenesWithLoss: Int = 3

    func judge(_ probes: [Probe]) async throws -> [Judgement] {
        var judgements: [Judgement] = []
        try await withStage(on: nodes) { stage in
            for probe in probes where probe != .restart {
                // The others would blame their own mistake for a lock that does not work without any fault.
                if let first = judgements.first, first.verdict != .valid { return }
                announce(probe)
                judgements.append(try await judge(probe, on: stage))
            }
        }
        // Only Redis servers can be started here.
        guard probes.contains(.restart), judgements.first?.verdict ?? .valid == .valid,
            try nodes.allSatisfy({ try HTTPNode($0) == nil }), (try? ServerBinary.find()) != nil
        else { return judgements }
        announce(.restart)
        return judgements + [try await judgeRestart()]
    }

    private func judge(_ probe: Probe, on stage: ProbeStage) async throws -> Judgement {
        let register: String = "holdfast-verify-\(runtime.randomHex(bytes: 8))-probe"
        var registers: [String] = []
        let judgement: Judgement = try await stage.judge(probe, lease: Verification.lockTTL) {
            switch probe {
            case .contention:
                try await stage.expectExclusion(by: try await stage.hold(as: stage.a), else: .grantsHeldLock)
            case .lateRelease: try await stage.releaseLate()
            case .lateExtension: try await stage.extendLate()
            case .lapsedWrite:
                // Each attempt has another lock, whose tokens begin anew.
                registers.append("\(register)-\(registers.count + 1)")
                try await stage.writeLate(to: registers[registers.count - 1])
            case .lostReply: try await stage.loseReply()
            case .minority: try await stage.split()
            case .restart: preconditionFailure("the restart has a stage of its own")
            }
        }
        for register in registers { try await stage.forget(register) }
        return judgement
    }

    /// The user's nodes must not be harmed, so the library gets as many new ones.
    private func judgeRestart() async throws -> Judgement {
        // With fewer than three nodes no lock can bear one that forgets.
        let forgets: Bool = nodes.count > 2 ? await mayForget() : false
        return try await withTemporaryCluster(nodes: nodes.count, stores: 0, runtime: runtime) { cluster in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: cluster.nodeURLs), runtime: runtime)
            return try await withStage(on: cluster.nodeURLs) { stage in
                var scenes: Int = forgets ? Self.scenesWithLoss : 1
                while true {
                    let judgement: Judgement = try await stage.judge(.restart, lease: Self.restartLease) {
                        try await stage.restart(cluster.nodes, forgets: forgets)
                    }
                    scenes -= 1
                    if scenes == 0 || judgement.verdict != .valid { return judgement }
                }
            }
        }
    }

    /// Whether a node says that it answers a write before that is on its disk.
    private func mayForget() async -> Bool {
        for url in nodes {
            guard let configuration = try? RedisConfiguration(url: url) else { continue }
            let client: RedisClient = RedisClient(configuration, runtime: runtime)
            var isLax: Bool = false
            for (name, safe) in [("appendonly", "yes"), ("appendfsync", "always")] {
                let reply: RedisReply? = try? await client.send(
                    RedisCommand("CONFIG", "GET", RedisArgument(name)).idempotent)
                if let value = reply?.array?.last?.text, value != safe { isLax = true }
            }
            await client.close()
            if isLax { return true }
        }
        return false
    }

    private func withStage<Value>(on nodes: [String], _ body: (ProbeStage) async throws -> Value) async throws -> Value
    {
        let links: Links = try await Links.start(workers: 2, nodes: try Ground.given(nodes), runtime: runtime)
        let log: String = "\(directory)/probes.log"
        let contenders: [Contender] = ["A", "B"].enumerated().map { place, name in
            Contender(name, links: nodes.indices.map { links.link(FaultPlan.Link(worker: place, node: $0)) }) {
                var process: AdapterProcess = try await AdapterProcess.start(adapter, log: log, runtime: runtime)
                do { _ = try await process.open(nodes: links.urls(for: place), store: store) } catch {
                    await process.stop()
                    throw ChaosError("\(error)").quoting(log: log)
                }
                return process
            }
        }
        let result: Result<Value, any Error>
        do {
            result = .success(
                try await body(ProbeStage(contenders[0], contenders[1], library: library, runtime: runtime)))
        } catch let broken as AdapterProcess.Broken {
            result = .failure(ChaosError(broken.description).quoting(log: log))
        } catch {
            result = .failure(error)
        }
        for contender in contenders { await contender.stop() }
        await links.close()
        return try result.get()
    }
}
