import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import TestTags
import TestWorld
import Testing

@testable import HoldfastLocks

@Suite(.serialized, .timeLimit(.minutes(2)), .lane(.slow)) struct StoreAsNodeTests {
    enum Loss: CaseIterable { case emptyRestart, flush, eviction, promotion }

    private func suffer(_ loss: Loss, _ server: OneServer) async throws {
        switch loss {
        case .emptyRestart:
            await server.member.kill()
            try await server.member.restart(empty: true)
        case .flush: try await server.send("FLUSHALL")
        case .eviction: try await server.evict()
        case .promotion:
            // It was a replica in between, and has lost the lease and the last tokens. Its run id stays.
            try await server.send("DEL", "holdfast:lock:a", "holdfast:fence:a")
            try await server.send("REPLICAOF", "127.0.0.1", RedisArgument(server.cluster.nodes[0].port))
            await server.cluster.nodes[0].kill()
            try await server.send("REPLICAOF", "NO", "ONE")
        }
    }

    /// The lease is longer than the usual one, and its holder never renews it.
    @Test(arguments: Loss.allCases) func afterALossTheNextHolderComesLaterAndHasALargerToken(_ loss: Loss) async throws
    {
        try await OneServer.with(nodes: 1) { server in
            // The would-be primary hangs, so the store copies nothing from it.
            await server.cluster.nodes[0].pause()
            let holder = try await server.first()
            let old = try await holder.acquire(server.name, ttl: .seconds(3))
            try await suffer(loss, server)
            let next = try await LockCluster.open(try server.configuration())
            let new = try await next.acquire(server.name, ttl: .milliseconds(500), wait: .forever)
            #expect(next.runtime.now >= old.validUntil && new.token > old.token)
            for locks in [holder, next] { await locks.close() }
        }
    }

    /// No client reconnects here, so only the grant itself can notice.
    @Test func aConnectedClientGetsNoLockThatWasEvicted() async throws {
        try await OneServer.with { server in
            let locks = try await server.first()
            _ = try await locks.acquire(server.name, ttl: .milliseconds(500))
            try await server.evict()
            await #expect(throws: LockError.self) { try await locks.acquire(server.name, ttl: .milliseconds(500)) }
            await locks.close()
        }
    }

    @Test func anOperatorCanAcceptEvictions() async throws {
        try await OneServer.with { server in
            let locks = try await server.first(options: "?eviction=accept")
            try await server.evict()
            _ = try await locks.acquire(server.name, ttl: .milliseconds(500))
            await locks.close()
        }
    }

    @Test(arguments: [AppendFsync.always, .everySecond])
    func onlyAServerThatKeepsEveryWriteVotesAtOnceAfterARestart(_ fsync: AppendFsync) async throws {
        try await OneServer.with(fsync: fsync) { server in
            let before = try await server.first()
            let old = try await before.acquire("b", ttl: .seconds(60))
            await before.close()
            try await server.member.restart()
            let after = try await LockCluster.open(try server.configuration())
            try await eventually { after.votingNodes == 1 || after.storeAdmitter?.isRecovering == true }
            #expect((after.votingNodes == 1) == (fsync == .always))
            if fsync == .always {
                await #expect(throws: LockError.self) { try await after.acquire("b") }
                #expect(try await after.acquire(server.name).token > old.token)
            }
            await after.close()
        }
    }

    @Test func aStoreWithLockNodesGrantsNothingItself() async throws {
        try await OneServer.with(nodes: 1) { server in
            // A client that takes no lock has not chosen.
            let alone = try await LockCluster.open(try server.configuration())
            try await eventually { alone.standings[0].reason.contains("no lock was asked for") }
            let nodes = try await server.nodes()
            try await nodes.register(with: server.client)
            let error = await #expect(throws: LockError.self) { try await alone.acquire(server.name, wait: .forever) }
            #expect("\(String(describing: error))".contains("HOLDFAST_NODES") && alone.refusal != nil)
            try await server.send("FLUSHALL")
            try await eventually { try await LockChoice.read(from: server.client) != nil }
            for locks in [alone, nodes] { await locks.close() }
        }
    }

    @Test func aStoreThatIsItsOwnNodeRefusesOthers() async throws {
        try await OneServer.with(nodes: 1) { server in
            try await server.first().close()
            let nodes = try await server.nodes()
            await #expect(throws: LockError.invalid(LockChoice.store.refusal)) {
                try await nodes.register(with: server.client)
            }
            await nodes.close()
        }
    }

    @Test func aStoreThatWasInitialisedAsTheOnlyNodeStaysThatCluster() async throws {
        try await OneServer.with { server in
            let plain = try LockClusterConfiguration(urls: [server.member.url])
            let cluster = try await LockCluster.initialize(plain)
            let earlier = try await LockCluster.connect(plain)
            let lease = try await earlier.acquire(server.name)
            let locks = try await LockCluster.connect(try server.configuration())
            #expect(locks.descriptor == cluster)
            await #expect(throws: LockError.self) { try await locks.acquire(server.name) }
            try await earlier.register(with: server.client)
            await earlier.release(lease)
            #expect(try await earlier.acquire(server.name).token > lease.token)
            for one in [earlier, locks] { await one.close() }
        }
    }

    @Test func aMoveUnderLoadKeepsTokensGrowingAndClaimsOpen() async throws {
        try await OneServer.with(nodes: 3) { server in
            let old = try await server.first()
            let claim = WriteClaim(id: "open", holder: "a call", names: [server.name: true])
            _ = try await old.open(claim) { _ in true }
            let kept = try await old.acquire("kept", ttl: .seconds(2))
            let tokens = Log<FencingToken>()
            var target = try LockClusterConfiguration(urls: server.cluster.nodeURLs)
            target.usualTTL = .milliseconds(500)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<4 {
                    group.addTask { [name = server.name] in
                        while old.refusal == nil {
                            let lease = try? await old.acquire(name, ttl: .milliseconds(500), wait: .upTo(.seconds(1)))
                            guard let lease else {
                                try await old.runtime.sleep(for: .milliseconds(10))
                                continue
                            }
                            tokens.add(lease.token)
                            await old.release(lease)
                        }
                    }
                }
                try await eventually { tokens.all.count > 50 }
                _ = try await LockMove(of: server.client, to: target, transport: NIOTransport()).run()
                #expect(old.runtime.now >= kept.validUntil)
                try await group.waitForAll()
            }
            let new = try await LockCluster.connect(target)
            try await new.register(with: server.client)
            #expect(try await new.acquire(server.name).token > #require(tokens.all.max()))
            let next = WriteClaim(id: "next", holder: "another", names: claim.names)
            #expect(try await new.open(next) { _ in true }.rivals == [claim])
            #expect(try await LockMove(of: server.client, to: target, transport: NIOTransport()).run() == nil)
            for locks in [old, new] { await locks.close() }
        }
    }

    @Test func nodesStopGrantingWhenTheStoreChoosesOthers() async throws {
        try await OneServer.with(nodes: 1) { server in
            let nodes = try await server.nodes()
            try await nodes.register(with: server.client)
            let old = try await nodes.acquire(server.name, ttl: .seconds(1))
            _ = try await LockMove(of: server.client, to: try server.configuration(), transport: NIOTransport()).run()
            await #expect(throws: LockError.self) { try await nodes.acquire(server.name, ttl: .seconds(1)) }
            let locks = try await LockCluster.connect(try server.configuration())
            #expect(try await locks.acquire(server.name).token > old.token)
            for one in [nodes, locks] { await one.close() }
        }
    }

    @Test func versionsAndMarksGoByDigestAndSurviveALossOfScripts() async throws {
        try await OneServer.with { server in
            let locks = try await server.first()
            func sourcesSent() async throws -> Bool {
                var marks = MarkLog("m", on: locks, lifetime: .seconds(1))
                _ = try await marks.append(["x"])
                let claim = WriteClaim(id: "c", holder: "h", names: [server.name: true])
                #expect(try await locks.open(claim) { _ in true }.rivals.isEmpty)
                locks.close(claims: ["c"], on: [server.name], writer: "w")
                try await eventually { await locks.versions(of: [server.name]).writers[server.name] == "w" }
                try await eventually { try await server.send("EXISTS", "holdfast:claims:a").integer == 0 }
                return try await server.send("INFO", "commandstats").text?.contains("cmdstat_eval:") == true
            }
            #expect(try await !sourcesSent())
            try await server.send("SCRIPT", "FLUSH")
            #expect(try await sourcesSent())
            await locks.close()
        }
    }
}
