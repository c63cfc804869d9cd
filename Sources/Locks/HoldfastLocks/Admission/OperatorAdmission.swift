/// Decides whether a node may be admitted because an operator says so. The same facts give the same verdict.
///
/// The operator's floor replaces one thing only: a majority of other nodes, which would tell the largest token. The
/// node must still have forgotten nothing for longer than the maximum TTL. Otherwise two attempts could succeed at
/// once, one of them with a grant that the node has forgotten. Without that majority, the operator also vouches that
/// no earlier server of the node's place still runs. A superseded server returns like one that forgot.
enum OperatorAdmission {
    enum Verdict: Sendable, Equatable {
        case admit(floor: Int64)
        /// The node is blank, and no client has noted since when.
        case notice
        case succeed(Succession)
        case tooEarly(Duration)
        case refused(String)
    }

    /// - Parameters:
    ///   - highs: The high-water marks of all nodes of the cluster that answer, the node itself included.
    ///   - floor: The operator's floor; nil for none.
    static func judge(
        _ node: AdmissionRule.Node, cluster: ClusterDescriptor, highs: [Int64], peers: AdmissionRule.Peers,
        floor: Int64?
    ) -> Verdict {
        let lowest = max(floor ?? 0, highs.max() ?? 0)
        var peers = peers
        // The operator vouches for the server at this address.
        peers.addresses = [node.address]
        switch AdmissionRule.judge(node, cluster: cluster, peers: peers) {
        case .foreign(let reason), .stranger(let reason):
            return .refused("\(reason); list the nodes as they were initialised")
        case .voting: return .admit(floor: floor == nil ? 0 : lowest)
        case .admit(let ordinary): return .admit(floor: max(ordinary, lowest))
        case .notice: return .notice
        case .succeed(let step): return .succeed(step)
        case .superseded: return .succeed(.claim)
        case .wait:
            let needed = AdmissionRule.neededMemory(in: cluster)
            guard let remembers = AdmissionRule.memory(of: node) else { return .notice }
            guard remembers > needed else { return .tooEarly(needed - remembers) }
            guard floor != nil else {
                return .refused(
                    "it may have forgotten tokens, and only \(peers.highs.count) other admitted nodes answer: bring "
                        + "more back, or give a floor above every token that was issued")
            }
            return AdmissionRule.hasClaimed(node, known: peers.known) ? .admit(floor: lowest) : .succeed(.claim)
        }
    }

    /// The cluster that most nodes show, counting only nodes at their place. One such node is enough. Refused if there
    /// is none, or if two clusters are shown equally often.
    static func descriptor(
        in records: [(index: Int, record: NodeRecord)], listed: Int
    ) -> Result<ClusterDescriptor, Refusal> {
        var counts: [ClusterDescriptor: Int] = [:]
        for (index, record) in records where record.index == index && record.retirement == nil {
            if let descriptor = record.descriptor, descriptor.nodes == listed { counts[descriptor, default: 0] += 1 }
        }
        guard let best = counts.max(by: { $0.value < $1.value }) else {
            return .failure(
                Refusal(
                    sentence:
                        "no listed node that answers shows the record of a cluster of \(listed): list the nodes in "
                        + "the order in which they were initialised, or make a new cluster with 'holdfast cluster init'"
                ))
        }
        guard counts.count(where: { $0.value == best.value }) == 1 else {
            let ids = counts.keys.map(\.id).sorted().joined(separator: ", ")
            return .failure(Refusal(sentence: "the listed nodes belong to different clusters: \(ids)"))
        }
        return .success(best.key)
    }

    struct Refusal: Error, Equatable {
        var sentence: String
    }
}
