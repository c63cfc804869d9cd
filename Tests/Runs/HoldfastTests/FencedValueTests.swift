import Holdfast
import HoldfastTesting
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(2))) struct FencedValueTests {
    private func withClient(_ body: (HoldfastClient, TestCluster) async throws -> Void) async throws {
        try await TestCluster.with { cluster in
            let holdfast = try await HoldfastClient.connect(store: cluster.storeURL, nodes: cluster.nodeURLs)
            try await body(holdfast, cluster)
            await holdfast.close()
        }
    }

    @Test func eachKeyChangesTheValueOnceAndKeepsItsResult() async throws {
        try await withClient { holdfast, _ in
            let tickets = try holdfast.value("tickets", initially: 0)
            let keys = (0..<10).map { "\(String(repeating: "long ", count: $0 * 10))\($0)" }
            let drawn = try await withThrowingTaskGroup(of: (String, Int).self) { group in
                for key in keys + keys {
                    group.addTask {
                        let number = try await tickets.update(key: key) { last in
                            last += 1
                            return last
                        }
                        return (key, number)
                    }
                }
                return try await group.reduce(into: [String: Set<Int>]()) { $0[$1.0, default: []].insert($1.1) }
            }
            #expect(drawn.values.flatMap(\.self).sorted() == Array(1...10))
            #expect(try await tickets.read() == 10)
        }
    }

    @Test func oldCodeKeepsTheNewFieldsInALongSet() async throws {
        struct Seat: Codable, Hashable { let number: Int64 }
        let seats = (0..<Int64(1000)).map { JSONValue.object(["number": .integer($0), "guest": .string("g\($0)")]) }
        try await withClient { holdfast, _ in
            let new = try holdfast.value("seats", initially: Set<JSONValue>())
            try await new.update(key: "1") { $0 = Set(seats) }
            try await holdfast.value("seats", initially: Set<Seat>()).update(key: "2") {
                $0.subtract([Seat(number: 0)])
            }
            let isWhole = try await new.read() == Set(seats.dropFirst())
            #expect(isWhole)
        }
    }

    @Test func oldCodeKeepsTheFieldsOfNewCode() async throws {
        struct Line: Codable {
            var id: Int?
            var count: Int
        }
        struct Cart: Codable {
            var note: String?
            var lines: [Line] = []
        }
        try await withClient { holdfast, _ in
            let new = try holdfast.value("cart", initially: JSONValue.null)
            let old = try holdfast.value("cart", initially: Cart())
            let unnamed: JSONValue = ["count": 5, "gift": false]
            try await new.update(key: "1") {
                $0 = ["note": "a", "frozen": true, "lines": [["id": 1, "count": 1, "gift": true], unnamed]]
            }
            try await old.update(key: "2") { cart in
                cart.note = nil
                cart.lines[0].count = 2
                cart.lines.reverse()
            }
            await #expect(throws: ResourceError.self) { try await old.update(key: "3") { $0.lines[0].count = 6 } }
            let expected: JSONValue = ["frozen": true, "lines": [unnamed, ["id": 1, "count": 2, "gift": true]]]
            #expect(try await new.read() == expected)
        }
    }

    @Test func aHolderThatWasOvertakenChangesTheNewerValue() async throws {
        try await withClient { holdfast, _ in
            let list = try holdfast.value("list", initially: [String]())
            let resource = try RedisResource("list", on: holdfast.store)
            let calls = Atomic(0)
            let isFirst: @Sendable () -> Bool = { calls.add(1, ordering: .relaxed).newValue == 1 }
            try await list.update(key: "paused") { items in
                // What the next holder does while this one stands still between its read and its write.
                if isFirst() {
                    let fence = try await holdfast.store.send(RedisCommand("HGET", "holdfast:resource:list", "fence"))
                    let token = FencingToken(rawValue: try #require(fence.integer) + 1)
                    _ = try await resource.apply(Array(#"["other"]"#.utf8), token: token, key: "other")
                }
                items.append("paused")
            }
            #expect(try await list.read() == ["other", "paused"])
        }
    }

    @Test func aChangeThatFailsUsesNoKeyAndAValueOfAnotherTypeStays() async throws {
        try await withClient { holdfast, _ in
            let count = try holdfast.value("count", initially: 1)
            await #expect(throws: PermanentFailure.self) {
                try await count.update(key: "a") { (_: inout Int) -> Void in throw PermanentFailure("no") }
            }
            try await count.update(key: "a") { $0 += 1 }
            let text = try holdfast.value("count", initially: "")
            await #expect(throws: ResourceError.self) { try await text.update(key: "b") { $0 += "x" } }
            #expect(try await count.read() == 2)
        }
    }

    private struct Pay: Job {
        static let name = "pay"
        static var options: [JobOption] { [.retry(RetryPolicy(maximum: 1, intervals: [.zero]))] }

        func perform(_ context: JobContext) async throws -> Int? {
            try await context.value("paid", initially: 0).update(key: context.idempotencyKey(step: "pay")) { $0 += 5 }
            throw RedisError(.disconnected, .outcomeUnknown, "the bank has hung up")
        }
    }

    @Test func aRetriedJobPaysOnceAndItsValueThrowsItsFailure() async throws {
        try await withClient { holdfast, cluster in
            let result = try await cluster.perform(Pay())
            let error = #expect(throws: JobsError.self) { try result.value(as: Int?.self) }
            #expect(error?.code == .failed && error?.message.contains("the bank has hung up") == true)
            #expect(try await holdfast.value("paid", initially: 0).read() == 5)
        }
    }

    @Test func namesAndURLsMayBeText() async throws {
        try await TestCluster.with { cluster in
            let (client, locks) = (
                try RedisClient(url: cluster.storeURL), try await LockCluster.connect(urls: cluster.nodeURLs)
            )
            let worker = try Worker(queues: ["mail"], client: client, handlers: HandlerRegistry(locks: locks))
            #expect(worker.queues.map(\.text) == ["mail"])
            try await Queue("mail", client: client).enqueue(Pay(), .group("nightly"))
            #expect(try await JobAdministration(client).jobs(in: "mail", .queued).count == 1)
            #expect(try await JobAdministration(client).empty("mail") == 1)
            #expect(throws: JobsError.self) { try JobGroup("", client: client) }
            await locks.close()
            await client.close()
        }
    }
}
