import HoldfastProcess
import Patience
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastRedis

/// The commit barrier and the doctor follow the servers' rule for promotion.
@Suite(.timeLimit(.minutes(2))) struct PromotionTests {
    private func order(_ priorities: [Int]) -> PromotionOrder {
        PromotionOrder(
            replicas: priorities.enumerated().map { .init(address: .tcp(host: "r", port: $0), priority: $1) })
    }

    /// Tries every set of replicas that could have confirmed, and promotes as a Sentinel does.
    @Test func whoeverHasConfirmedThePromotedReplicaHasTheWrite() {
        for code in 1..<81 {
            let priorities = [1, 3, 9, 27].map { code / $0 % 3 }
            let needed = PromotionOrder.confirmations(wanted: 1, passedOver: order(priorities).passedOver.count)
            func survives(with count: Int) -> Bool {
                (0..<16).filter { $0.nonzeroBitCount == count }.allSatisfy { confirmed in
                    let ranks = (0..<4).filter { priorities[$0] > 0 }.map { (priorities[$0], -(confirmed >> $0 & 1)) }
                    return ranks.min { $0 < $1 }?.1 == -1
                }
            }
            #expect(needed <= 4 && survives(with: needed) && !survives(with: needed - 1), "\(priorities)")
        }
    }

    @Test func aReplicaThatStillLoadsIsNotWaitedFor() {
        var promotion = order([100, 0])
        promotion.replicas[1].isLinked = false
        #expect(promotion.passedOver.isEmpty)
    }

    @Test func aClusterPassesOverReplicasThatMayNotFailOver() {
        let seed = RedisAddress.tcp(host: "10.0.0.1", port: 7000)
        let text = """
            x 10.0.0.1:7000@1 master - 0 0 1 connected 0-16383
            y 10.0.0.2:7000@1 slave x 0 0 1 connected
            z 10.0.0.3:7000@1 slave,nofailover x 0 0 1 connected
            u 10.0.0.4:7000@1 slave,fail,nofailover x 0 0 1 disconnected
            v 10.0.0.5:7000@1 slave,nofailover other 0 0 1 connected
            """
        var owner = PartitionOwner(RedisPartition(nodes: [seed]))
        owner.record(.success(ClusterNode.list(text, asked: seed)))
        #expect(owner.promotion.passedOver == [.tcp(host: "10.0.0.3", port: 7000)])
    }

    @Test(arguments: [
        ([100, 100], true, ""), ([10, 100], true, "waits for 2 replicas"), ([0, 0], true, "no failover"),
        ([100], false, "do not list all"),
    ])
    func theDoctorJudgesPriorities(_ priorities: [Int], _ isComplete: Bool, _ problem: String) throws {
        var promotion = order(priorities)
        promotion.isComplete = isComplete
        let replica = "ip=a,port=1,state=online,offset=0,lag=0"
        let diagnosis = try StoreDiagnosis.judging(
            ["connected_slaves": "2", "slave0": replica, "slave1": replica], promotion)
        #expect(diagnosis.problems.map { $0.what.contains(problem) } == (problem.isEmpty ? [] : [true]))
        #expect(diagnosis.promise == (isComplete ? .replicated : .unknown))
    }

    @Test func aBackupReplicaAloneCannotConfirmAWrite() async throws {
        try await RedisServer.withReplica { primary, candidate in
            let settings = ["--replicaof", "127.0.0.1", "\(primary.port)", "--replica-priority", "0"]
            try await RedisServer.with(settings) { backup in
                var both = primary.configuration
                (both.replicas, both.failoverTimeout) = (2, .seconds(60))
                try await withClient(both) { try await $0.send(RedisCommand("PING").idempotent) }
                let monitor = [
                    "sentinel monitor main 127.0.0.1 \(primary.port) 1", "sentinel down-after-milliseconds main 600000",
                ]
                try await RedisServer.with(sentinel: monitor) { sentinel in
                    let store = try RedisConfiguration(
                        url: "redis+sentinel://\(sentinel.address)/main?replica_timeout=0.3"
                    ).patient
                    try await eventually {
                        await StoreDiagnosis.examine(store).problems.contains {
                            $0.what.contains("pass over \(backup.address), so each command waits for 2")
                        }
                    }
                    try await withClient(store) { client in
                        try await eventually { client.link.watch?.promotion(for: store).passedOver.count == 1 }
                        try await client.send(RedisCommand("PING").idempotent)
                        await candidate.signal(.stop)
                        let error = await #expect(throws: RedisError.self) {
                            try await client.send(RedisCommand("RPUSH", "queue", "job"))
                        }
                        #expect(error?.outcome == .outcomeUnknown && error?.message.contains("takes 2") == true)
                        // Work goes on without the backup.
                        await candidate.signal(.resume)
                        await backup.kill()
                        #expect(try await client.send(RedisCommand("LLEN", "queue").idempotent).integer == 1)
                    }
                }
            }
        }
    }
}
