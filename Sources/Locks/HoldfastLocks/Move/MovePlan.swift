import HoldfastRedis
import HoldfastValues

/// What a ``LockMove`` has to do, judged from the nodes' records alone. So a move that is repeated goes on from any
/// point at which it was interrupted.
struct MovePlan: Sendable {
    struct Node: Sendable {
        var address: RedisAddress
        var sighting: Result<NodeSighting, RedisError>

        var record: NodeRecord? { try? sighting.get().record }
    }

    /// The cluster whose nodes must be retired; nil if there is none, or if none of its nodes shows it.
    private(set) var old: ClusterDescriptor?
    /// The places of the old nodes that can be retired.
    private(set) var retirable: NodeSet = []
    /// The places of the old nodes that belong to the new cluster already.
    private(set) var joined: NodeSet = []
    /// The cluster that some of the new nodes belong to already.
    private(set) var new: ClusterDescriptor?
    /// Whether the nodes show that nothing is left to do for them.
    private(set) var isFinished: Bool = false
    /// Whether an old node is among the new ones.
    private(set) var reusesNodes: Bool = false

    /// - Parameter recorded: The id of the cluster that the store works with.
    /// - Throws: ``LockError/invalid(_:)`` if the lists do not fit the nodes' records.
    init(from oldNodes: [Node], to newNodes: [(address: RedisAddress, sighting: NodeSighting)], recorded: String?)
        throws(LockError)
    {
        let isRecorded = !newNodes.isEmpty && newNodes.allSatisfy { $0.sighting.record.descriptor?.id == recorded }
        old = try Self.cluster(of: oldNodes, recorded: isRecorded ? nil : recorded)
        var isSameCluster = false
        if let old, old.nodes == newNodes.count, newNodes.allSatisfy({ $0.sighting.record.retirement == nil }) {
            let members = newNodes.indices.count { newNodes[$0].sighting.belongs(to: old, at: $0) }
            isSameCluster = members == old.nodes || members > 0 && oldNodes.map(\.address) == newNodes.map(\.address)
        }
        if isSameCluster { (old, new) = (nil, old) }
        var strangers: [String] = []
        let newRuns = Set(newNodes.map(\.sighting.runID))
        for (place, node) in oldNodes.enumerated() {
            guard let sighting = try? node.sighting.get() else { continue }
            let id = sighting.record.clusterID
            if let old, id == nil || id == old.id {
                retirable.insert(place)
                reusesNodes = reusesNodes || newRuns.contains(sighting.runID)
            } else if id != nil, newRuns.contains(sighting.runID) {
                joined.insert(place)
            } else if let id {
                strangers.append(id)
            }
        }
        if let id = strangers.first, strangers.count >= Self.needed(of: oldNodes.count) {
            throw .invalid(
                "the list of old nodes is outdated, or the store works with others: most of them belong to the lock "
                    + "cluster \(id). Name the present nodes in --from. Nothing was changed")
        }
        let retiring = Set(retirable.compactMap { try? oldNodes[$0].sighting.get().runID })
        for (place, node) in newNodes.enumerated() {
            let record = node.sighting.record
            guard let own = record.descriptor, record.retirement == nil, !retiring.contains(node.sighting.runID) else {
                continue
            }
            guard own.nodes == newNodes.count, record.index == place, own == new ?? own, own.id != old?.id else {
                throw .invalid(
                    "\(node.address) is \(NodeName.of(record.index)) of \(own.nodes) in the lock cluster \(own.id): "
                        + "to reuse it, name all nodes of that cluster in --from; otherwise use an empty server")
            }
            new = own
        }
        let members = newNodes.map(\.sighting.record).filter { new != nil && $0.descriptor == new }
        let left = retirable.compactMap { oldNodes[$0].record }
        let high = left.map(\.high).max() ?? 0
        isFinished =
            isSameCluster
            || members.count == newNodes.count && members.allSatisfy { $0.floor >= high }
                && left.allSatisfy { $0.retirement != nil }
    }

    /// How many old nodes must stop voting. The others are no quorum then, and cannot agree on another successor.
    static func needed(of nodes: Int) -> Int { nodes == 0 ? 0 : Quorum(nodes: nodes).majority }

    /// The old nodes that speak for their places. An empty server or a superseded one does not: another server of its
    /// place may go on voting, or may have recorded another successor.
    func representatives(among nodes: [Node]) -> NodeSet {
        guard let old else { return [] }
        let known = Membership(knownTo: nodes.compactMap(\.record), in: old)
        return NodeSet(
            retirable.filter { place in
                guard let record = nodes[place].record, record.clusterID == old.id else { return false }
                return record.hasVoted && !known.supersedes(record, at: place)
            })
    }

    private static func cluster(of nodes: [Node], recorded: String?) throws(LockError) -> ClusterDescriptor? {
        let runs = nodes.compactMap { try? $0.sighting.get().runID }
        guard Set(runs).count == runs.count else { throw .invalid("an old node is listed twice, under two names") }
        let shown = nodes.enumerated().compactMap { place, node -> (ClusterDescriptor, isRetired: Bool, fits: Bool)? in
            guard let record = node.record, var own = record.descriptor else { return nil }
            if let retirement = record.retirement {
                own = ClusterDescriptor(id: retirement.cluster, nodes: max(own.nodes, 1), maximumTTL: own.maximumTTL)
            }
            return (own, record.retirement != nil, own.nodes == nodes.count && record.index == place)
        }
        let fitting = shown.filter(\.fits)
        let commonest = fitting.max { one, other in fitting.count { $0.0 == one.0 } < fitting.count { $0.0 == other.0 }
        }
        guard let id = recorded ?? (shown.first(where: \.isRetired) ?? commonest)?.0.id else { return nil }
        let members = shown.filter { $0.0.id == id }
        guard members.allSatisfy(\.fits) else {
            throw .invalid(
                "the old cluster has \(members[0].0.nodes) nodes: name all of them in --from, in the order of "
                    + "HOLDFAST_NODES, also those that are down")
        }
        return members.first?.0
    }
}
