import HoldfastRuntime

/// Finds the partitions of a cluster whose move has begun and not ended.
extension StoreDiagnosis {
    /// A primary's report about itself. Only its own line of `CLUSTER NODES` shows its open slots.
    private struct Shard: Sendable {
        let node: ClusterNode
        let openSlots: Set<Int>
        let keyCounts: [Int: Int]
    }

    mutating func examineSlots(
        _ store: RedisConfiguration, _ transport: any ByteTransport, _ runtime: any Runtime
    ) async {
        guard let partition = store.partition else { return }
        var nodes: [ClusterNode] = []
        for seed in partition.nodes where nodes.isEmpty {
            let report: Result<[ClusterNode], RedisError> =
                await Self.ask(store.direct(to: seed), transport, runtime, ClusterNode.list(askingOn:))
            nodes = (try? report.get()) ?? []
        }
        let slots: [Int] = partition.all.map(\.slot)
        let primaries: [ClusterNode] = nodes.filter { $0.primary == nil && !$0.isFailing }
        let answers: [Result<Shard?, RedisError>] = await primaries.concurrentMap { node in
            await Self.ask(store.direct(to: node.address), transport, runtime) { client throws(RedisError) -> Shard? in
                let own: ClusterNode? = try await ClusterNode.list(askingOn: client).first { $0.id == node.id }
                guard let own, own.primary == nil else { return nil }
                return Shard(node: own, openSlots: own.openSlots, keyCounts: try await client.keyCounts(inSlots: slots))
            }
        }
        for case .failure(let error) in answers where error.code == .server && !error.isPassing {
            problems.append(
                Problem(
                    isError: false,
                    what: "\(error.server) does not count a slot's keys (\(error.message)), so clients would not "
                        + "notice an interrupted resharding, and could drop jobs",
                    remedy: "allow CLUSTER COUNTKEYSINSLOT, in an ACL with +cluster|countkeysinslot"))
        }
        let shards: [Shard] = answers.compactMap { try? $0.get() }
        for slot in slots { judge(slot, shards) }
    }

    private mutating func judge(_ slot: Int, _ shards: [Shard]) {
        guard let owner = shards.map(\.node).filter({ $0.has(slot) }).max(by: { $0.epoch < $1.epoch }) else { return }
        let holders: [Shard] = shards.filter { $0.node.id != owner.id && $0.keyCounts[slot] != nil }
        let set: String = "CLUSTER SETSLOT \(slot)"
        for holder in holders {
            let (other, count): (ClusterNode, Int) = (holder.node, holder.keyCounts[slot] ?? 0)
            // `--cluster fix` may hand the slot over first, and a node that hears of that deletes its keys.
            add(
                error: "the slot \(slot) is split: \(owner.address) owns it, and \(other.address) has \(count) of its "
                    + "keys. Its partition waits",
                "if no resharding is under way, finish the move: (1) send '\(set) NODE \(owner.id)' and "
                    + "'\(set) IMPORTING \(owner.id)' to \(other.address); (2) send '\(set) MIGRATING \(other.id)' to "
                    + "\(owner.address); (3) MIGRATE all its keys of the slot, without REPLACE; (4) send '\(set) NODE "
                    + "\(other.id)' to \(other.address), and then to \(owner.address)")
        }
        let open: [String] = shards.filter { $0.openSlots.contains(slot) }.map(\.node.address.description)
        guard holders.isEmpty, !open.isEmpty else { return }
        add(
            error: "the slot \(slot) is open on \(open.joined(separator: " and ")): a move of its partition has begun, "
                + "and stops its work",
            "if no resharding is under way and all shards answer, send '\(set) STABLE' to these nodes. "
                + "No other shard has keys of the slot")
    }
}
