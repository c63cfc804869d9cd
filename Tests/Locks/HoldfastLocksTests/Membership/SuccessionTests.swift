import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import LockFaults
import TestWorld
import Testing

@testable import HoldfastLocks

/// Servers 0, 1 and 2 are a cluster. Server 3 takes the place of server 2, which runs on.
@Suite(.serialized, .timeLimit(.minutes(3))) struct SuccessionTests {
    private struct Stage {
        let cluster: LocalCluster
        /// It has connected before the replacement, and asks all nodes at once.
        let old: LockCluster
        let links: FaultyTransport

        func list(_ servers: Int...) throws -> LockClusterConfiguration {
            try LockClusterConfiguration(patient: servers.map { cluster.nodeURLs[$0] })
        }

        /// A client with the new address, when the new server votes.
        func replace() async throws -> LockCluster {
            await #expect(throws: AdmissionError.self) {
                try await LockCluster.admit(2, of: try list(0, 1, 3), floor: .fromOtherNodes)
            }
            let new = try await LockCluster.connect(try list(0, 1, 3), patience: .ample)
            try await cluster.nodes[3].endWait()
            try await eventually { new.votingNodes == 3 }
            return new
        }
    }

    private func withStage(_ body: (Stage) async throws -> Void) async throws {
        try await withTemporaryCluster(nodes: 4, stores: 0, nodeFsync: .always) { cluster in
            var configuration = try LockClusterConfiguration(patient: Array(cluster.nodeURLs.prefix(3)))
            configuration.asks = .all
            _ = try await LockCluster.initialize(configuration)
            let links = FaultyTransport()
            let old = try await LockCluster.connect(configuration, patience: .ample, transport: links)
            try await eventually { old.votingNodes == 3 }
            try await body(Stage(cluster: cluster, old: old, links: links))
            await old.close()
        }
    }

    /// The new client has the lock on the servers 1 and 3, and the old one would get it from 0 and 2.
    @Test(arguments: [true, false]) func theOldServerFormsNoQuorum(_ checksViews: Bool) async throws {
        try await withStage { stage in
            let new = try await stage.replace()
            let (name, keys) = (try LockName("stock"), new.keys)
            try await new.nodes[0].client.send(RedisCommand("SET", keys.owner(name), "somebody"))
            let held = try await new.acquire(name, ttl: .ample)
            try await new.nodes[0].client.send(RedisCommand("DEL", keys.owner(name)))
            if !checksViews { try await new.nodes[0].client.send(RedisCommand("DEL", keys.members)) }
            stage.links.link(to: stage.old.configuration.nodes[1].address).cut()
            let second = try? await stage.old.acquire(name, ttl: .ample)
            #expect((second == nil) == checksViews)
            if let second { #expect(second.token == held.token, "the violation that the record prevents") }
            await new.close()
        }
    }

    @Test func aClientWithTheOldAddressGoesOnWithTheOtherNodes() async throws {
        try await withStage { stage in
            let before = try await stage.old.nextToken(LockName("stock"))
            let new = try await stage.replace()
            let between = try await new.nextToken(LockName("stock"))
            // It makes one attempt only, and has not heard of the new server.
            _ = try await stage.old.acquire("other", ttl: .ample)
            #expect(before < between)
            #expect(try await stage.old.nextToken(LockName("stock")) > between)
            try await eventually { stage.old.standings[2].reason.contains("another server has taken its place") }
            await new.close()
        }
    }

    /// The round may have counted the old server before the client lost it.
    @Test func aRoundNamesTheServersWithWhichItBegan() async throws {
        try await withStage { stage in
            let old = stage.old
            let requests = OwnerRequests(LockRequest(try LockName("stock"), ttl: .ample), owner: "o", keys: old.keys)
            let early = Round(RestoreMachine(asked: 1), old.rounds)
            await (try await stage.replace()).close()
            await stage.cluster.nodes[2].kill()
            try await eventually { old.votingNodes == 2 }
            let late = Round(RestoreMachine(asked: 1), old.rounds)
            for round in [early, late] { _ = await round.run(requests.grant(), to: [0], timeout: .ample) }
            #expect(early.hadSupersededServer && !late.hadSupersededServer)
        }
    }

    @Test func aLeaseSurvives() async throws {
        try await withStage { stage in
            let lease = try await stage.old.acquire("leader", ttl: .ample)
            _ = try await stage.old.onEachNode(RedisCommand("PING"))
            let new = try await stage.replace()
            let renewals = DetachedLeases(stage.old)
            try await eventually {
                await renewals.renew(lease.name, owner: lease.owner, token: lease.token, ttl: .ample) != nil
            }
            await #expect(throws: LockError.self) { try await new.acquire("leader", ttl: .ample) }
            await new.close()
        }
    }

    @Test func theWaitBeginsWhenAMajorityHasRecordedTheServer() async throws {
        try await withStage { stage in
            let (spare, absent) = (stage.cluster.nodes[3], stage.cluster.nodes[1])
            await absent.kill()
            try await spare.age(by: .seconds(1000))
            var list = try stage.list(0, 1, 3).givingUp(on: 1)
            await #expect(throws: AdmissionError.self) {
                try await LockCluster.admit(2, of: list, floor: .fromOtherNodes)
            }
            try await absent.restart()
            list = try stage.list(0, 1, 3)
            try await eventually { stage.old.votingNodes == 3 }
            let error = await #expect(throws: AdmissionError.self) {
                try await LockCluster.admit(2, of: list, floor: .fromOtherNodes)
            }
            guard case .tooEarly? = error else { return unexpected(error) }
        }
    }

    @Test func aServerAtAFormerAddressReturnsOnlyByAnOperator() async throws {
        try await withStage { stage in
            let new = try await stage.replace()
            try await stage.cluster.nodes[2].restart()
            try await eventually { stage.old.standings[2].reason.contains("another server has taken its place") }
            let error = await #expect(throws: AdmissionError.self) {
                try await LockCluster.admit(2, of: stage.old.configuration, floor: .fromOtherNodes)
            }
            // It has all its data, but they lack what its successor has granted.
            guard case .tooEarly? = error else { return unexpected(error) }
            try await stage.cluster.nodes[2].endWait()
            try await eventually { stage.old.votingNodes == 3 }
            _ = try await new.nextToken(LockName("stock"))
            try await eventually { new.standings[2].reason.contains("another server has taken its place") }
            await new.close()
        }
    }

    /// As if the place's name had led to the new server for a while.
    @Test func aServerAtARecordedAddressReturnsByItself() async throws {
        try await withStage { stage in
            await (try await stage.replace()).close()
            let (nodes, keys) = (stage.old.nodes, stage.old.keys)
            try await nodes[0].client.send(Addresses(listed: nodes.map(\.client.configuration.address)).addition(keys))
            _ = try await stage.old.nextToken(LockName("stock"))
            try await eventually { (try? await NodeRecord.read(nodes[2].client, keys))?.lapse != nil }
            #expect(stage.old.votingNodes == 2)
            try await stage.cluster.nodes[2].age(by: .seconds(1000))
            try await stage.cluster.nodes[2].endWait()
            try await eventually { stage.old.votingNodes == 3 }
        }
    }

    @Test func theDoctorFindsBothServersFromEitherAddress() async throws {
        try await withStage { stage in
            await (try await stage.replace()).close()
            _ = try await stage.old.nextToken(LockName("stock"))
            for list in [try stage.list(0, 1, 2), try stage.list(0, 1, 3)] {
                try await eventually {
                    try await LockCluster.diagnose(list).findings.contains {
                        $0.severity == .error && $0.what.hasPrefix("node-3 has two servers")
                    }
                }
                let check = try await MaintenanceCheck.run(
                    list, wait: .zero, transport: NIOTransport(), runtime: LiveRuntime())
                #expect(!check.mayStopNode)
            }
        }
    }

    /// A client of 0.7.0 replaces the node's record when it admits a restarted node.
    @Test func anEarlierClientsAdmissionKeepsTheIdentity() async throws {
        try await withStage { stage in
            let new = try await stage.replace()
            let (client, key) = (new.nodes[2].client, new.keys.node)
            let fields = try await client.send(RedisCommand("HGETALL", key)).array?.compactMap(\.bytes) ?? []
            try await client.send(RedisCommand("DEL", key))
            try await client.send(RedisCommand("HSET", arguments: [key] + fields.map { RedisArgument($0) }))
            await new.close()
            let later = try await LockCluster.connect(try stage.list(0, 1, 3), patience: .ample)
            try await eventually { later.votingNodes == 3 }
            await later.close()
        }
    }
}

private func unexpected(_ error: AdmissionError?) {
    Issue.record("not the expected error: \(String(describing: error))")
}
