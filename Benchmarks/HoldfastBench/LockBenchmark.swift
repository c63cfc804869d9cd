import Foundation
import HoldfastCluster
import HoldfastLocks
import HoldfastMeasurement
import HoldfastRedis
import HoldfastRuntime

/// Acquire and release over the lock nodes, against a floor in C and, where there are any, against peers. In each round
/// every contestant runs once, so that what else the machine does meets all of them.
struct LockBenchmark {
    let cluster: LocalCluster
    let span: Duration
    let rounds: Int
    let isBrief: Bool
    let peers: PeerScript?

    private struct Contestant {
        var name: String
        var clients: Int
        /// Whether it also runs in a brief benchmark.
        var isMain: Bool = false
        var run: () async throws -> FigureSet
    }

    func run() async throws -> ContestTable {
        let configuration = try LockClusterConfiguration(urls: cluster.nodeURLs)
        _ = try await LockCluster.initialize(configuration)
        let floor = try await LockFloor.least(cluster, locks: 1)
        let transport = NIOTransport()
        let locks = try await LockCluster.connect(configuration, transport: transport)
        var askingAll = configuration
        askingAll.asks = .all
        let otherTransport = NIOTransport()
        let others = try await LockCluster.connect(askingAll, transport: otherTransport)
        var contestants = try await bounds() + own(locks, transport) + own(others, otherTransport)
        if let peers {
            let ports: String = cluster.nodes.map { "\($0.port)" }.joined(separator: ",")
            for peer in try await peers.list() {
                contestants.append(
                    Contestant(name: peer.name, clients: peer.size, isMain: peer.size == 1) {
                        try await peers.run(
                            peer, "--ports", ports, "--clients", "\(peer.size)", "--seconds", "\(span.seconds)")
                    })
            }
        }
        var table: ContestTable = ContestTable(
            "acquire and release",
            columns: [
                "clients": "clients", "cycles_per_s": "cycles/s", "cycles_per_s_ratio": "of floor", "p50_us": "p50 us",
                "p50_us_ratio": "of floor", "acquire_p99_us": "p99 us", "acquire_p999_us": "p99.9",
                "round_trips_per_acquire": "trips", "fast_path_share": "fast", "writes_per_cycle": "writes",
                "cpu_us_per_cycle": "cpu us", "server_cpu_us_per_cycle": "servers", "hand_over_p50_us": "hand-over",
            ])
        for round in 1...rounds {
            let least = try await measured(Contestant(name: "C floor", clients: 1) { try await floor.run(for: span) })
            table.add(least, of: "C floor, one thread", clients: 1)
            for contestant in contestants where contestant.isMain || !isBrief {
                let progress = "round \(round) of \(rounds): \(contestant.name), \(contestant.clients) clients\n"
                FileHandle.standardError.write(Data(progress.utf8))
                table.add(
                    try await measured(contestant).compared(with: least), of: contestant.name,
                    clients: contestant.clients)
            }
        }
        await locks.close()
        await others.close()
        return table
    }

    /// What no client can do better: with the protocol's scripts, and with many locks at once.
    private func bounds() async throws -> [Contestant] {
        let least = try await LockFloor.least(cluster, locks: 64)
        let bare = try await LockFloor.bare(cluster, locks: 64)
        var contestants = [
            Contestant(name: "C, the least, pipelined", clients: 64) { try await least.run(for: span) },
            Contestant(name: "C, bare commands, pipelined", clients: 64) { try await bare.run(for: span) },
        ]
        for clients in [1, 64] {
            let ours = try await LockFloor.ours(cluster, locks: clients, asksMajority: clients > 1)
            contestants.append(
                Contestant(
                    name: clients == 1 ? "C, our scripts" : "C, our scripts, pipelined", clients: clients,
                    isMain: clients > 1
                ) {
                    try await ours.run(for: span)
                })
        }
        return contestants
    }

    private func own(_ locks: LockCluster, _ transport: NIOTransport) -> [Contestant] {
        func contestant(_ name: String, _ clients: Int, _ names: LockLoad.Names, _ place: LockLoad.Place) -> Contestant
        {
            let load = LockLoad(clients: clients, names: names, place: place, for: span)
            let whom = locks.configuration.asks == .all ? ", all asked" : ""
            return Contestant(name: name + whom, clients: clients, isMain: names == .own && place == .pool) {
                try FigureSet(
                    report: BenchLocksReport(
                        LockPlan(load: load), try await load.run(on: locks, over: transport),
                        nodes: cluster.nodes.count, asked: locks.configuration.asks.rawValue, fault: nil))
            }
        }
        return [1, 16, 64].flatMap { clients in
            [
                contestant("own names, on the loop", clients, .own, .loop),
                contestant("own names, global pool", clients, .own, .pool),
            ]
        } + [2, 8, 64].map { contestant("one name, on the loop", $0, .shared, .loop) }
    }

    /// With what the servers spent on it.
    private func measured(_ contestant: Contestant) async throws -> FigureSet {
        let before: Duration = try await serverTime()
        var result: FigureSet = try await contestant.run()
        let spent: Duration = try await serverTime() - before
        result["server_cpu_us_per_cycle"] = result["cycles"].map { spent.inMicroseconds / max(1, $0) }
        result["p50_us"] = result["acquire_p50_us"]
        return result
    }

    private func serverTime() async throws -> Duration {
        var total: Duration = .zero
        for url in cluster.nodeURLs {
            let client: RedisClient = RedisClient(try RedisConfiguration(url: url))
            total += try await ServerMeters(client)?.cpu ?? .zero
            await client.close()
        }
        return total
    }
}
