import Testing

@testable import HoldfastRedis

@Suite struct ClusterValueTests {
    private let a = RedisAddress.tcp(host: "10.0.0.1", port: 7000)
    private let b = RedisAddress.tcp(host: "10.0.0.2", port: 7000)

    private func report(_ lines: String...) -> Result<[ClusterNode], RedisError> {
        .success(ClusterNode.list(lines.joined(separator: "\n"), asked: a))
    }

    @Test func aURLNamesNodesAndAPartition() throws {
        let plain = try RedisConfiguration(url: "rediss+cluster://u:p@10.0.0.1:7000,b/0?replicas=1")
        #expect(plain.partition == RedisPartition(nodes: [a, .tcp(host: "b", port: 6379)]))
        #expect(plain.secure && plain.password == "p" && plain.replicas == 1)
        let named = try RedisConfiguration(url: "valkey+cluster://a/shop")
        #expect(named.key("rq") == "{shop}:rq" && named.key("{shop}:rq") == "{shop}:rq")
        #expect(try RedisConfiguration(url: "redis://a").key("rq") == "rq")
    }

    @Test(arguments: [
        ("redis+cluster://a/3", "only the database 0"), ("redis+cluster://a?db=1", "only the database 0"),
        ("redis+cluster://a/{x}", "a partition's name"), ("redis+cluster://a,", "the host is missing"),
        ("redis+cluster://a?partitions=0", "no number from 1 to 96"),
    ])
    func aWrongURLIsExplained(_ url: String, _ reason: String) {
        let error = #expect(throws: RedisError.self) { try RedisConfiguration(url: url) }
        #expect(error?.message.contains(reason) == true && error?.message.contains("redis+cluster://host") == true)
    }

    /// The check value of the cluster specification.
    @Test func theSlotIsThatOfRedis() { #expect(RedisPartition(nodes: [], name: "123456789").slot == 0x31C3) }

    @Test(arguments: ["holdfast", "shop", "a.b"])
    func equalShardsGetEqualSharesOfThePartitions(_ name: String) throws {
        let all = try #require(RedisConfiguration(url: "redis+cluster://a/\(name)?partitions=12").partition).all
        #expect(all.map { $0.slot * 12 / 16_384 }.sorted() == Array(0..<12))
        #expect(all[5].key(all[3].key("rq:{x}:y")) == all[5].keyPrefix + "rq:{x}:y")
        #expect(all[0].key(all[3].key("rq")) == "{\(name)}:rq")
    }

    /// Stored data depend on both.
    @Test func tagsAndHashesStayAsTheyAre() {
        #expect(
            RedisPartition(nodes: [], count: 3).all.map(\.keyPrefix) == [
                "{holdfast}:", "{holdfast/1.10}:", "{holdfast/2.0}:",
            ])
        #expect(PartitionLayout.hash("chat") == 15_106_017_433_206_054_658)
    }

    @Test func onlyARefusalOfTheOwnSlotIsWaitedFor() {
        let partition = RedisPartition(nodes: [], name: "123456789")
        for text in ["MOVED 12739 a:1", "ASK 12739 a:1", "TRYAGAIN Multiple keys", "CLUSTERDOWN The cluster is down"] {
            #expect(partition.isTurnedAway(text))
        }
        #expect(!partition.isTurnedAway("MOVED 1 a:1") && !partition.isTurnedAway("ERR no"))
    }

    @Test func nodesAreRead() {
        let text = """
            x 10.0.0.1:7000@17000,one.example,tls-port=0 myself,master - 0 0 3 connected 0-9 12 [20->-y]
            y ::1:7001@17001,,shard-id=z slave,fail? x 0 0 3 disconnected
            z :0@0 master,noaddr - 0 0 0 disconnected
            vars currentEpoch 3 lastVoteEpoch 0
            """
        let nodes = ClusterNode.list(text, asked: b, byName: true)
        #expect(nodes.map(\.address) == [.tcp(host: "one.example", port: 7000), .tcp(host: "::1", port: 7001)])
        #expect([9, 10, 12, 20].map(nodes[0].has) == [true, false, true, false])
        #expect(nodes[1].primary == "x" && nodes[1].isFailing)
        #expect(ClusterNode.list("x :7000@17000 myself,master - 0 0 0 connected", asked: b).first?.address == b)
    }

    @Test(arguments: [true, false]) func aPrimaryIsLeftBeforeItsSuccessorIsUsed(_ seesTheFailure: Bool) {
        var owner = PartitionOwner(RedisPartition(nodes: [a]))
        let replica = "y 10.0.0.2:7000@1 slave x 0 0 1 connected"
        owner.record(report("x 10.0.0.1:7000@1 master,fail? - 0 0 1 connected 0-16383", replica))
        #expect(owner.primary == .success(a), "one node's suspicion is not enough")
        if seesTheFailure {
            owner.record(report("x 10.0.0.1:7000@1 master,fail - 0 0 1 connected 0-16383", replica))
            #expect(throws: RedisError.self) { try owner.primary.get() }
        }
        let after = report(
            "x 10.0.0.1:7000@1 master,fail - 0 0 1 connected", "y 10.0.0.2:7000@1 master - 0 0 2 connected 0-16383")
        owner.record(after)
        #expect(throws: RedisError.self) { try owner.primary.get() }
        owner.record(after)
        #expect(owner.primary == .success(b))
    }

    @Test func aNodeThatMissedAFailoverIsNotBelieved() {
        var owner = PartitionOwner(RedisPartition(nodes: [a]))
        owner.record(report("y 10.0.0.2:7000@1 master - 0 0 5 connected 0-16383"))
        owner.record(
            report("x 10.0.0.1:7000@1 master - 0 0 1 connected 0-16383", "y 10.0.0.2:7000@1 slave x 0 0 1 connected"))
        owner.record(.failure(RedisError(.unreachable, .notSent, "refused")))
        #expect(owner.primary == .success(b))
        #expect([owner.nextNode(), owner.nextNode(), owner.nextNode()] == [a, b, a])
        // A cluster that was set up anew.
        owner.record(report("n 10.0.0.1:7000@1 master - 0 0 1 connected 0-16383"))
        #expect(owner.primary == .success(a))
    }
}
