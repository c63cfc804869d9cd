/// A shard of a cluster on which partitions do not answer.
package struct MissingShard: Sendable, CustomStringConvertible {
    /// Its primary. Nil if no node has the partitions' slots, or none has answered.
    package let node: ClusterNode?
    /// Counted from 0, as in their hash tags.
    package var partitions: [Int]
    let cause: RedisError

    /// Names the shard without its address, which is not for the clients of a gateway.
    package var summary: String { sentence(naming: node.map { String($0.id.prefix(8)) }) }

    package var description: String { "\(sentence(naming: node?.address.description)) (\(cause.message))" }

    var error: RedisError {
        guard cause.isPassing, let node else { return cause.asNotSent() }
        return RedisError(.unreachable, .notSent, summary, server: node.address.description)
    }

    private func sentence(naming name: String?) -> String {
        let numbers: String = partitions.map(String.init).joined(separator: ", ")
        return "the shard \(name.map { "\($0) " } ?? "")with partition\(partitions.count == 1 ? "" : "s") \(numbers) "
            + "does not answer"
    }

    /// One value for each shard, in the order of the partitions.
    static func merged(_ outages: [MissingShard]) -> [MissingShard] {
        Dictionary(grouping: outages, by: \.node?.id).values.map { same in
            var shard: MissingShard = same[0]
            shard.partitions = same.flatMap(\.partitions).sorted()
            return shard
        }.sorted { $0.partitions.lexicographicallyPrecedes($1.partitions) }
    }
}
