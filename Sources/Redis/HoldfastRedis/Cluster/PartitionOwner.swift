/// Decides from the reports of a cluster's nodes which one has a partition, and whom to ask next, as a value.
struct PartitionOwner {
    private let partition: RedisPartition
    private(set) var owner: ClusterNode?
    /// Whether the last report shows a failover. The old primary may wake up and still have a replica, which would
    /// confirm writes that are then lost. So clients leave it before a replica takes over, or as soon as they can.
    private var isReplacing: Bool = false
    private var failure: RedisError
    /// The nodes of the last report.
    private var discovered: [RedisAddress] = []
    private var asked: Int = 0
    /// The owner's replicas.
    private(set) var promotion: PromotionOrder = PromotionOrder()

    init(_ partition: RedisPartition) {
        self.partition = partition
        failure = RedisError(.unreachable, .notSent, "no node has answered yet", server: partition.description)
    }

    /// While no node answers, the last known owner stays.
    var primary: Result<RedisAddress, RedisError> {
        guard !isReplacing else {
            let message: String = "the cluster is replacing the primary"
            return .failure(RedisError(.unreachable, .notSent, message, server: partition.description))
        }
        return owner.map { .success($0.address) } ?? .failure(failure)
    }

    var isKnown: Bool { owner != nil }

    /// Whether a replica may take over soon.
    var isFailing: Bool { isReplacing || owner?.isFailing == true }

    /// The nodes take turns, those of the URL first.
    mutating func nextNode() -> RedisAddress {
        let all: [RedisAddress] = partition.nodes + discovered.filter { !partition.nodes.contains($0) }
        defer { asked += 1 }
        return all[asked % all.count]
    }

    mutating func record(_ report: Result<[ClusterNode], RedisError>) {
        switch report {
        case .failure(let error):
            // A wrong password says more than another node's silence.
            if failure.code != .handshakeRefused { failure = error.asNotSent() }
        case .success(let nodes):
            discovered = nodes.filter { !$0.isFailing }.map(\.address)
            let slot: Int = partition.slot
            guard let named = nodes.first(where: { $0.has(slot) }) else {
                let message: String = "no node has the slot \(slot): assign all slots of the cluster"
                failure = RedisError(.unreachable, .notSent, message, server: partition.description)
                return
            }
            // A node that has missed a failover names an older epoch. A cluster that was set up anew does so too, but
            // does not know the former owner.
            if let owner, named.epoch < owner.epoch, nodes.contains(where: { $0.id == owner.id }) { return }
            let former: ClusterNode? = nodes.first { $0.id == owner?.id && $0.id != named.id }
            isReplacing =
                former.map { $0.isFailing || $0.primary != nil }
                ?? (named.hasFailed && nodes.contains { $0.primary == named.id && !$0.isFailing })
            owner = named
            promotion.hasReplicas = nodes.contains { node in
                // A primary that has been replaced has no slots, and is listed as a primary until it is back.
                node.primary == named.id || node.isFailing && node.primary == nil && !node.hasSlots
            }
            promotion.replicas = nodes.filter { $0.primary == named.id && !$0.isFailing }.map { replica in
                PromotionOrder.Replica(address: replica.address, priority: replica.mayTakeOver ? 1 : 0)
            }
        }
    }
}
