import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import LockFaults
import Synchronization
import TestWorld
import Testing

@testable import HoldfastLocks

/// First come, first served. Each client has connections of its own, like a process.
@Suite(.serialized, .timeLimit(.minutes(2))) struct FairnessTests {
    private let ttl = Duration.seconds(50)

    private final class Order: Sendable {
        private let served = Mutex<[Int]>([])
        var all: [Int] { served.withLock { $0 } }
        func add(_ client: Int) { served.withLock { $0.append(client) } }
    }

    /// No ticket ends and no attempt hedges because the machine is slow, unless the test says so.
    private func withClients(
        _ count: Int, nodes: Int = 3, lifetime: Duration = .seconds(100),
        _ body: (FailureStage, [LockCluster]) async throws -> Void
    ) async throws {
        func add(to clients: [LockCluster], _ stage: FailureStage) async throws {
            if clients.count == count { return try await body(stage, clients) }
            try await stage.withAnother({ $0.label = "client \(clients.count)" }) {
                try await add(to: clients + [$0], stage)
            }
        }
        try await withFailureStage(
            nodes: nodes, configure: { ($0.ticketLifetime, $0.shortestHedgeDelay) = (lifetime, .seconds(25)) }
        ) { try await add(to: [], $0) }
    }

    private func hold(_ name: LockName, _ stage: FailureStage) async throws -> Lease {
        let lease = try await stage.locks.acquire(name, ttl: ttl, wait: .forever)
        try await stage.settle()
        return lease
    }

    enum Kind: CaseIterable { case oneName, severalNames, readersAndWriters, slots, election }

    @Test(arguments: Kind.allCases) func clientsAreServedInTheOrderOfTheirArrival(_ kind: Kind) async throws {
        try await withClients(5) { stage, clients in
            let (name, order) = (stage.name, Order())
            let held = try await hold(kind == .slots ? LockCluster.slot(0, of: name) : name, stage)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (number, locks) in clients.enumerated() {
                    group.addTask {
                        switch kind {
                        case .severalNames where number % 2 == 1:
                            try await locks.withLocks([name, LockName("a")], ttl: .ample, wait: .forever) { _ in
                                order.add(number)
                            }
                        case .readersAndWriters where number % 2 == 0:
                            try await locks.withSharedLock(name, ttl: .ample, wait: .forever) { _ in order.add(number) }
                        case .slots:
                            try await locks.withSlot(of: name, slots: 1, ttl: .ample, wait: .forever) { _ in
                                order.add(number)
                            }
                        case .election: try await Election(name, on: locks).lead { _ in order.add(number) }
                        default: try await locks.withLock(name, ttl: .ample, wait: .forever) { _ in order.add(number) }
                        }
                    }
                    try await stage.locks.expectLine(Int64(number + 1), for: name, slots: kind == .slots)
                }
                let listed = try await LockCluster.held(stage.configuration).waiters.filter { $0.name == name }
                #expect(
                    listed.map(\.label) == (0..<5).map { "client \($0)" } && listed.map(\.position) == [1, 2, 3, 4, 5])
                #expect(listed.allSatisfy { $0.wantsSlot == (kind == .slots) })
                // The holder asks again at once, and comes last.
                if kind == .slots {
                    try await stage.witness.expire(held.name)
                    try await stage.locks.withSlot(of: name, slots: 1, ttl: .ample, wait: .forever) { _ in order.add(5)
                    }
                } else {
                    await stage.locks.release(held)
                    try await stage.locks.withLock(name, ttl: .ample, wait: .forever) { _ in order.add(5) }
                }
                try await group.waitForAll()
            }
            #expect(order.all == [0, 1, 2, 3, 4, 5])
        }
    }

    @Test func waitingWritesNothingToDiskAndOnlyTheFirstAttempts() async throws {
        try await withClients(3, nodes: 1) { stage, clients in
            func written() async throws -> Substring? {
                try await stage.witness.send(0, RedisCommand("INFO", "persistence")).text?
                    .split(separator: "\r\n").first { $0.hasPrefix("aof_current_size") }
            }
            let held = try await hold(stage.name, stage)
            let before = try #require(try await written())
            var waiters: [Task<Lease, any Error>] = []
            for locks in clients {
                waiters.append(Task { try await locks.acquire(stage.name, ttl: ttl, wait: .forever) })
                try await stage.locks.expectLine(Int64(waiters.count), for: stage.name)
            }
            #expect(try await written() == before)
            await stage.locks.release(held)
            for (locks, waiter) in zip(clients, waiters) { await locks.release(try await waiter.value) }
            // One refusal at the start, and one round between two holders.
            #expect(clients.map(\.acquisitionRounds) == [2, 2, 2])
        }
    }

    @Test func aReleaseWakesTheFirstWriterOrTheReadersBeforeIt() async throws {
        try await withClients(0, nodes: 1) { stage, _ in
            let (keys, node) = (stage.locks.keys, stage.locks.nodes[0].client)
            let subscriber = RedisSubscriber(stage.configuration.nodes[0])
            var events = subscriber.messages(on: "c").makeAsyncIterator()
            #expect(await events.next() == .subscribed)
            let held = try await hold(stage.name, stage)
            let tickets = ["rc\t1", "rc\t2", "wc\t3", "rc\t4", "wc\t5"]
            for (rank, ticket) in tickets.enumerated().reversed() {
                try await node.run(
                    LockScripts.queue, keys: [keys.owner(stage.name), keys.node],
                    arguments: [ticket, "\(rank)", "100000", "", "0", try node.serverInfo().runID].map {
                        RedisArgument($0)
                    })
            }
            await stage.locks.release(held)
            for ticket in [tickets[4], tickets[0], tickets[1]] {
                try await node.run(
                    LockScripts.leave, keys: [keys.owner(stage.name)], arguments: [RedisArgument(ticket), 1])
            }
            try await node.send(RedisCommand("PUBLISH", "c", "end"))
            for text in [tickets[0], tickets[1], tickets[1], tickets[2], "end"] {
                #expect(await events.next() == .message(Array(text.utf8)))
            }
            await subscriber.close()
            let error = await #expect(throws: LockError.self) { try await stage.locks.acquire(stage.name, ttl: .ample) }
            #expect(error?.description == "the lock goes first to another client, which has waited longer")
        }
    }

    @Test func withoutCompetitionACycleIsTwoCallsAndLeavesNoLine() async throws {
        try await withClients(0, nodes: 1) { stage, _ in
            try await stage.witness.send(0, RedisCommand("CONFIG", "RESETSTAT"))
            for _ in 0..<10 { await stage.locks.release(try await hold(stage.name, stage)) }
            let calls = try #require(try await stage.witness.send(0, RedisCommand("INFO", "commandstats")).text)
            #expect(calls.contains("cmdstat_evalsha:calls=20,") && calls.contains("cmdstat_set:calls=10,"))
            #expect(!calls.contains("cmdstat_z") && !calls.contains("subscribe") && !calls.contains("cmdstat_time"))
        }
    }

    @Test func aWaiterForTwoNamesIsServedWhileOthersUseEach() async throws {
        try await withClients(5) { stage, clients in
            let names = [try LockName("prices"), try LockName("stock")]
            let held = [try await hold(names[0], stage), try await hold(names[1], stage)]
            let order = Order()
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    try await clients[0].withLocks(names, ttl: .ample, wait: .forever) { _ in order.add(0) }
                }
                for name in names { try await stage.locks.expectLine(1, for: name) }
                for number in 1...4 {
                    group.addTask {
                        try await clients[number].withLock(names[number % 2], ttl: .ample, wait: .forever) { _ in
                            order.add(number)
                        }
                    }
                }
                for name in names { try await stage.locks.expectLine(3, for: name) }
                await stage.locks.release(held[0])
                await #expect(throws: LockError.self) { try await stage.locks.acquire(names[0], ttl: .ample) }
                await stage.locks.release(held[1])
                try await group.waitForAll()
            }
            #expect(order.all.first == 0 && order.all.count == 5)
        }
    }

    @Test func aHolderGetsASecondNameThatAWaiterForBothHasClaimed() async throws {
        try await withClients(1, lifetime: .seconds(1)) { stage, clients in
            let second = try LockName("second")
            let outer = try await hold(stage.name, stage)
            async let both = clients[0].acquire(all: [stage.name, second], ttl: .ample, wait: .forever)
            try await stage.locks.expectLine(1, for: second)
            await stage.locks.release(try await hold(second, stage))
            await stage.locks.release(outer)
            #expect(try await both.token > outer.token)
        }
    }

    @Test func tasksThatShareOneOfTheirNamesKeepTwoTickets() async throws {
        try await withClients(1) { stage, clients in
            let (held, lengths) = (try await hold(stage.name, stage), Order())
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<20 {
                    group.addTask {
                        let names = [stage.name, try LockName("own-\(number)")]
                        try await clients[0].withLocks(names, ttl: .ample, wait: .forever) { _ in
                            let waiters = try await LockCluster.held(stage.configuration).waiters
                            lengths.add(waiters.count { $0.name == stage.name })
                        }
                    }
                }
                try await stage.locks.expectLine(2, for: stage.name)
                await stage.locks.release(held)
                try await group.waitForAll()
            }
            // The holder's own ticket may still be on its way out.
            #expect(lengths.all.count == 20 && lengths.all.allSatisfy { $0 <= 3 })
        }
    }

    @Test func aHolderIsNotKeptBehindTheTicketsOfTasksThatWaitForIt() async throws {
        try await withClients(1, lifetime: .seconds(1)) { stage, clients in
            let (locks, shared) = (clients[0], stage.name)
            let (first, second) = (try LockName("first"), try LockName("second"))
            let outer = try await stage.locks.acquire(all: [first, second], ttl: ttl, wait: .forever)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for own in [first, second] {
                    group.addTask { try await locks.withLocks([shared, own], ttl: .ample, wait: .forever) { _ in } }
                }
                try await stage.locks.expectLine(2, for: shared)
                let inner = try await locks.acquire(all: [shared, LockName("third")], ttl: ttl, wait: .forever)
                #expect(outer.isValid)
                await locks.release(inner)
                await stage.locks.release(outer)
                try await group.waitForAll()
            }
        }
    }

    @Test func readersOfOneProcessShareATurn() async throws {
        try await withClients(2) { stage, clients in
            let (name, inside) = (stage.name, Tally())
            let held = try await hold(name, stage)
            let readers = (0..<3).map { _ in
                Task {
                    try await clients[0].withSharedLock(name, ttl: ttl, wait: .forever) { _ in
                        inside.add(1)
                        try await eventually { inside.value == 3 }
                    }
                }
            }
            try await stage.locks.expectLine(1, for: name)
            try await eventually { clients[0].localQueue.followers(of: name.text) == 2 }
            async let seen = clients[1].withLock(name, ttl: .ample, wait: .forever) { _ in inside.value }
            try await stage.locks.expectLine(2, for: name)
            await stage.locks.release(held)
            for reader in readers { try await reader.value }
            #expect(try await seen == 3)
        }
    }

    @Test func aNamedWaiterGetsItsPlaceBackInAnotherProcess() async throws {
        try await withClients(3) { stage, clients in
            let (name, order) = (stage.name, Order())
            let held = try await hold(name, stage)
            await #expect(throws: LockError.self) {
                try await clients[0].withLocks([name], as: "run:1:0", ttl: .ample, wait: .upTo(.milliseconds(1))) { _ in
                }
            }
            try await stage.locks.expectLine(0, for: name)
            async let later: Void = clients[1].withLocks([name], as: "run:2:0", ttl: .ample, wait: .forever) { _ in
                order.add(2)
            }
            try await stage.locks.expectLine(1, for: name)
            async let again: Void = clients[2].withLocks([name], as: "run:1:0", ttl: .ample, wait: .forever) { _ in
                order.add(1)
            }
            try await stage.locks.expectLine(2, for: name)
            await stage.locks.release(held)
            _ = try await (later, again)
            #expect(order.all == [1, 2])
        }
    }

    /// The first waiter's requests are held up, as if it were dead or paused, or it reaches only one node of the two
    /// that are up.
    @Test(arguments: [false, true]) func aWaiterThatFailsIsPassedAndServedLater(_ isCutOff: Bool) async throws {
        try await withClients(2, lifetime: .seconds(1)) { stage, clients in
            let held = try await clients[0].acquire(stage.name, ttl: ttl)
            async let first = stage.locks.acquire(stage.name, ttl: ttl, wait: .forever)
            try await clients[0].expectLine(1, for: stage.name)
            if isCutOff {
                await stage.cluster.nodes[0].kill()
                stage.link(1).cut()
            } else {
                for node in 0..<3 { stage.link(node).hold(requests: true) }
            }
            await clients[0].release(held)
            let second = try await clients[1].acquire(stage.name, ttl: ttl, wait: .forever)
            for node in 0..<3 { stage.link(node).heal() }
            await clients[1].release(second)
            #expect(try await first.token > second.token)
        }
    }

    /// Such a client knows no lines, and announces its release with an empty message.
    @Test func aClientOfAnEarlierVersionIsExcludedAndHeard() async throws {
        try await withClients(1, nodes: 1) { stage, clients in
            let (key, channel) = (stage.locks.keys.owner(stage.name), stage.locks.keys.announcement(stage.name))
            let take = RedisCommand("SET", key, "earlier", "NX", "PX", 50_000)
            #expect(try await stage.witness.send(0, take).text == "OK")
            async let waiter = clients[0].acquire(stage.name, ttl: ttl, wait: .forever)
            try await eventually { try await stage.witness.listeners(stage.name) == [1] }
            // The message alone makes the waiter attempt.
            try await eventually {
                try await stage.witness.send(0, RedisCommand("PUBLISH", channel, ""))
                return clients[0].acquisitionRounds > 1
            }
            #expect(try await stage.witness.owner(stage.name, at: 0) == "earlier")
            try await stage.witness.expire(stage.name)
            let lease = try await waiter
            #expect(try await stage.witness.send(0, take).text == nil)
            await clients[0].release(lease)
        }
    }
}
