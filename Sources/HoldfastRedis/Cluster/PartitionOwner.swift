/// Decides from the reports of a cluster's nodes which one has a partition, and whom to ask next, as a value.
struct PartitionOwner {
    private let partition: RedisPartition
    private var owner: ClusterNode?
    private var failure: RedisError
    /// The nodes of the last report.
    private var discovered: [RedisAddress] = []
    private var asked: Int = 0

    init(_ partition: RedisPartition) {
        self.partition = partition
        failure = RedisError(.unreachable, .notSent, "no node has answered yet", server: partition.description)
    }

    /// While no node answers, the last known owner stays.
    var primary: Result<RedisAddress, RedisError> { owner.map { .success($0.address) } ?? .failure(failure) }

    var isKnown: Bool { owner != nil }

    /// Whether a replica may take over soon.
    var isFailing: Bool { owner?.isFailing == true }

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
            owner = named
        }
    }
}
