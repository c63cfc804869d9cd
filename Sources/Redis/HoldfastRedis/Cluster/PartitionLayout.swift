import HoldfastRuntime
import Synchronization

/// How an installation is spread over a Redis Cluster, as its first partition records it. It never changes.
///
/// Clients with different numbers of partitions would not see each other's threads, limits and fences. So the first
/// client that writes records its number, and clients with another one are refused. The other partitions get a
/// copy, so that a client can start while the first one is down.
package struct PartitionLayout: Sendable, Hashable {
    package static let key: String = "holdfast:partitions"
    /// The set of the ``hash(_:)`` of each name that a migration has left in the first partition.
    package static let pinnedKey: String = "holdfast:pinned"

    let count: Int
    /// Whether the data of a single store were copied into the first partition.
    let isMigrated: Bool

    package init(count: Int, isMigrated: Bool) { (self.count, self.isMigrated) = (count, isMigrated) }

    init(_ text: String) {
        self.init(count: Int(text.prefix { $0 != " " }) ?? 0, isMigrated: text.hasSuffix(" migrated"))
    }

    package var text: String { "\(count)\(isMigrated ? " migrated" : "")" }

    /// FNV-1a, finished as in SplitMix64. It decides where data are, so it is part of the stored format.
    package static func hash(_ name: String) -> UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in name.utf8 { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        hash = (hash ^ (hash >> 30)) &* 0xbf58_476d_1ce4_e5b9
        hash = (hash ^ (hash >> 27)) &* 0x94d0_49bb_1331_11eb
        return hash ^ (hash >> 31)
    }
}

extension RedisClient {
    /// The one partition that may have a thread, a limit or a unique key with this name.
    package func partition(owning name: String) async throws(RedisError) -> RedisClient {
        guard try await recordLayout()?.isMigrated == true, isPartitioned else { return partition(hashing: name) }
        let isPinned: RedisCommand = RedisCommand(
            "SISMEMBER", RedisArgument(configuration.key(PartitionLayout.pinnedKey)),
            RedisArgument(String(PartitionLayout.hash(name))))
        return try await send(isPinned.idempotent).integer == 1 ? partitions[0] : partition(hashing: name)
    }

    /// The one partition that may have the fenced value with this name.
    ///
    /// Users choose the prefixes of these keys, so a migration cannot tell their names. After one, all stay in the
    /// first partition: a fence that was looked for elsewhere would begin at zero again.
    package func partition(ofValue name: String) async throws(RedisError) -> RedisClient {
        try await recordLayout()?.isMigrated == true ? partitions[0] : partition(hashing: name)
    }

    /// Records this client's number of partitions, unless there is one. Call it before a write.
    /// - Returns: nil unless this client stands for an installation on a cluster.
    /// - Throws: `invalidConfiguration` if the installation has another number.
    @discardableResult
    package func recordLayout() async throws(RedisError) -> PartitionLayout? {
        guard let whole = configuration.partition, whole.index == nil else { return nil }
        while true {
            if let known = try await checkLayout() {
                if !routing.withLock({ exchange(&$0.hasCopiedLayout, with: true) }) { await copy(known) }
                return known
            }
            let layout: PartitionLayout = PartitionLayout(count: whole.count, isMigrated: false)
            try await send(RedisCommand("SETNX", layoutKey, RedisArgument(layout.text)).idempotent)
        }
    }

    /// A partition that is down gets its copy from a later client.
    private func copy(_ layout: PartitionLayout) async {
        _ = await Array(partitions.dropFirst()).concurrentMap { partition in
            await partition.sendOnce(RedisCommand("SET", partition.layoutKey, RedisArgument(layout.text)))
        }
    }

    /// - Returns: nil if nothing is recorded yet.
    @discardableResult
    func checkLayout() async throws(RedisError) -> PartitionLayout? {
        guard let whole = configuration.partition, whole.index == nil else { return nil }
        if let known = routing.withLock({ $0.layout }) { return known }
        let reader: RedisClient = await firstAvailablePartition()
        guard try await !reader.connectionThroughFailover().info.isOlder(than: "7.0") else {
            throw RedisError(.handshakeRefused, .notSent, "a cluster needs Redis 7.0 or later", server: server)
        }
        var stored: String? = try await reader.storedLayout()
        if stored == nil, reader.partitionIndex != 0 { stored = try await storedLayout() }
        guard let text = stored else { return nil }
        let layout: PartitionLayout = PartitionLayout(text)
        guard layout.count == whole.count else {
            let message: String =
                "the installation was made with partitions=\(layout.count), and this URL has \(whole.count): "
                + "write that number into the URL, or begin anew under another /NAME"
            throw RedisError(.invalidConfiguration, .notSent, message, server: server)
        }
        routing.withLock { $0.layout = layout }
        return layout
    }

    private func storedLayout() async throws(RedisError) -> String? {
        try await send(RedisCommand("GET", layoutKey).idempotent).text
    }

    private var layoutKey: RedisArgument { RedisArgument(configuration.key(PartitionLayout.key)) }
}
