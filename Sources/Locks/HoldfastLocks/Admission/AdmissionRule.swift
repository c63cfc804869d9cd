import HoldfastRuntime
import HoldfastValues

/// Decides whether a node may vote. The rule applies to one *incarnation* of a node: one run of its server, from a
/// start to the next. It has no effects: the same facts give the same verdict.
///
/// A node that restarts may have forgotten grants that a slow attempt still counts, and tokens that were issued. It
/// may also be another server, beside a predecessor that still votes. It votes again when its data are known to be
/// complete, or after these steps:
///
/// 1. A majority of the other nodes has recorded its identity; see ``Succession``.
/// 2. Since then it has been up for longer than any attempt can last.
/// 3. Its floor is above every token that it could have helped to issue. A majority stores each token, and it shares a
///    node with any majority of the *other* nodes, so their marks tell how high the floor must be.
///
/// If a server synced every write, its data *seem* complete. But it may be a replica that replaced its primary and was
/// restarted since. It then lacks the last writes, and nothing shows that. So such a node waits and copies marks, too.
/// It may copy them from other nodes in the same position, so that a cluster recovers by itself after all of its nodes
/// were restarted. This is safe if at most one of the nodes that then show their marks is such a replica.
enum AdmissionRule {
    enum Verdict: Sendable, Equatable {
        case voting
        case admit(floor: Int64)
        /// The node is blank, and no client has noted since when.
        case notice
        case succeed(Succession)
        case wait(String)
        /// A later server has its place; see ``AdmissionRule/comeback(of:in:peers:)``.
        case superseded
        /// Nothing says that this server is meant to have the place. Only an operator gives it.
        case stranger(String)
        case foreign(String)

        /// Why the node does not vote. Nil if it does.
        var reason: String? {
            switch self {
            case .voting: nil
            case .admit: "the next client admits it"
            case .notice: "it is blank, and no client has noticed it yet"
            case .succeed: "it may have forgotten leases, and no client has begun its wait yet"
            case .superseded: AdmissionRule.supersededReason
            case .wait(let reason), .stranger(let reason), .foreign(let reason): reason
            }
        }
    }

    /// The facts about a node that the rule looks at.
    struct Node: Sendable {
        var record: NodeRecord
        var index: Int
        var runID: String
        var uptime: Duration
        /// Whether the server syncs every write before it answers, and is not known to have been a replica. Not read if
        /// this incarnation is admitted.
        var syncsEveryWrite: Bool
        /// A name that no other server has, not even one that replaced this one; empty for none. Not read if this
        /// incarnation is admitted.
        var ownName = ""
        /// The operator has declared that no replica ever replaces the server.
        var neverFailsOver = false
        /// The address at which it is listed.
        var address: String = ""
        /// Whether another program keeps data there, and no name marks it as a lock node. Read only of a blank server.
        var isUsedOtherwise: Bool = false
        /// Whether the connection is so new that the address still leads to this server.
        var isNewlyReached: Bool = false

        /// Whether this incarnation was admitted.
        var isAdmitted: Bool { record.admitted == runID }

        /// Whether the node was initialised at the place at which it is listed.
        var isAtItsPlace: Bool { record.index == index }

        var identity: ServerID { record.members[index] }

        func belongs(to cluster: ClusterDescriptor) -> Bool { record.descriptor == cluster && isAtItsPlace }
    }

    /// The other nodes' facts that decide about one node.
    struct Peers: Sendable {
        /// The high-water marks of the *witnesses*: the other voters, and, if the node's data seem complete, also the
        /// other nodes whose data seem complete. No superseded server is among them.
        var highs: [Int64] = []
        /// The latest servers that any node knows.
        var known = Membership()
        /// How many witnesses have recorded the node's identity.
        var recording = 0
        /// For how long none of the witnesses has voted, because all were restarted.
        var silence = Duration.zero
        /// The addresses that the other nodes have recorded for the node's place.
        var addresses: [String] = []
    }

    static let supersededReason: String =
        "another server has taken its place: use that one's address, or let this one return with "
        + "'holdfast cluster admit'"

    /// Whether a node is one of the cluster's voters. The place counts, too, because a server that is listed twice is
    /// one voter.
    static func votes(_ node: Node, in cluster: ClusterDescriptor) -> Bool {
        node.isAdmitted && node.belongs(to: cluster)
    }

    /// Whether every write was synced to disk when the node was admitted last, and is now. Its data are then complete,
    /// unless they are a replica's.
    static func seemsWhole(_ node: Node) -> Bool {
        node.record.admitted != nil && node.record.durable && node.syncsEveryWrite
    }

    /// Whether the node has forgotten nothing.
    static func isWhole(_ node: Node) -> Bool { seemsWhole(node) && isAuthor(node) }

    /// Whether the server itself has written its data, and not a primary that it replaced.
    private static func isAuthor(_ node: Node) -> Bool {
        if node.neverFailsOver { return true }
        // Older clients do not store the name.
        return !node.ownName.isEmpty && (node.record.server ?? node.ownName) == node.ownName
    }

    /// - Parameter nodes: All nodes that have answered.
    static func peers(of node: Node, among nodes: [Node], in cluster: ClusterDescriptor) -> Peers {
        let known = Membership(knownTo: nodes.map(\.record), in: cluster)
        let others = nodes.filter { other in
            other.index != node.index && other.belongs(to: cluster) && !known.supersedes(other.record, at: other.index)
        }
        let witnesses = others.filter { $0.isAdmitted || seemsWhole(node) && seemsWhole($0) }
        // An uptime counts whole seconds, so it may be a second too long.
        let silence = witnesses.map { $0.isAdmitted ? .zero : max($0.uptime - .seconds(1), .zero) }.min()
        return Peers(
            highs: witnesses.map(\.record.high), known: known,
            recording: witnesses.count { $0.record.members[node.index] == node.identity }, silence: silence ?? .zero,
            addresses: Set(others.flatMap { $0.record.addresses[node.index] }).sorted())
    }

    /// A server that has restarted with old data may have lost its own last identity. Its lineage shows that.
    static func isSuperseded(_ node: Node, known: Membership) -> Bool {
        guard node.record.hasLineage, known.supersedes(node.record, at: node.index) else { return false }
        return node.isAdmitted || isWhole(node) || node.identity.lineage != known[node.index].lineage
    }

    /// The next step with which a superseded server gets its place back; nil for none. Its place's address must have
    /// led to it for twice as long as a successor waits. So two servers behind one name, as while a change of DNS
    /// spreads, each vote for some of the time.
    static func comeback(of node: Node, in cluster: ClusterDescriptor, peers: Peers) -> Succession? {
        guard node.isNewlyReached, peers.addresses.contains(node.address),
            peers.highs.count >= Quorum(nodes: cluster.nodes).majority
        else { return nil }
        guard let lapse = node.record.lapse, lapse.runID == node.runID else { return .awaitReturn }
        return node.uptime - lapse.since > neededMemory(in: cluster) * 2 ? .claim : nil
    }

    /// The identity with which a node that the rule admits votes.
    static func nextIdentity(of node: Node, runtime: any Runtime) -> ServerID {
        isWhole(node) && !node.isAdmitted ? ServerID(restarting: node.identity, runtime: runtime) : node.identity
    }

    /// Why a server without the cluster's record must not have the place; nil if it may.
    private static func doubt(about node: Node, peers: Peers) -> String? {
        let isAtHome = peers.addresses.contains(node.address)
        guard !node.record.hasLineage, !isAtHome || node.isUsedOtherwise else { return nil }
        let name = NodeName.of(node.index)
        let recorded =
            peers.addresses.isEmpty
            ? "no node that answers has the address of \(name)"
            : "\(name) is at \(peers.addresses.joined(separator: ", "))"
        return
            (isAtHome ? "it has another program's keys, and not the cluster's record" : "it is blank, and \(recorded)")
            + ": correct the address, or give this server the place with 'holdfast cluster admit --node \(name)'"
    }

    /// Whether this incarnation has claimed the latest identity of its place.
    static func hasClaimed(_ node: Node, known: Membership) -> Bool {
        node.record.claim?.runID == node.runID && !known.supersedes(node.record, at: node.index)
    }

    /// How long the node has certainly forgotten nothing; nil if it is blank and no client has noted since when.
    static func memory(of node: Node) -> Duration? {
        // If it forgot data without a restart (FLUSHALL, eviction), that may have happened just before it was noticed.
        if let lapse = node.record.lapse, lapse.runID == node.runID { return node.uptime - lapse.since }
        return node.record.descriptor == nil ? nil : node.uptime
    }

    /// How long a node must have forgotten nothing: longer than any attempt can last. Uptime counts whole seconds, and
    /// clocks may differ by one percent.
    static func neededMemory(in cluster: ClusterDescriptor) -> Duration {
        neededMemory(forLeasesOf: cluster.maximumTTL)
    }

    static func neededMemory(forLeasesOf ttl: Duration) -> Duration { ttl + ttl / 100 + .seconds(1) }

    static func judge(_ node: Node, cluster: ClusterDescriptor, peers: Peers) -> Verdict {
        let record = node.record
        if let descriptor = record.descriptor {
            if let retirement = record.retirement { return .foreign(retirement.advice) }
            if descriptor.id != cluster.id {
                return .foreign(
                    "it belongs to the lock cluster \(descriptor.id): if the locks were moved, restart with the new "
                        + "HOLDFAST_NODES")
            }
            if descriptor != cluster { return .foreign("it was initialised for \(descriptor.nodes) nodes") }
            if !node.isAtItsPlace {
                return .foreign(
                    "it is \(NodeName.of(record.index)) of the cluster, but listed as \(NodeName.of(node.index))")
            }
        }
        if isSuperseded(node, known: peers.known) { return .superseded }
        if record.descriptor != nil, node.isAdmitted { return .voting }
        if record.invitations.contains(Invitation(to: cluster, place: node.index, runID: node.runID)) {
            return .wait("a move is adding it: if 'holdfast cluster move' was interrupted, run it again")
        }
        if let doubt = doubt(about: node, peers: peers) { return .stranger(doubt) }
        let majority = Quorum(nodes: cluster.nodes).majority
        // Its own mark counts, too, because a counter may have been evicted unnoticed.
        let floor = peers.highs.count >= majority ? max(peers.highs.max() ?? 0, record.high) : nil
        // Nothing was forgotten, and the copied marks are a second defence. But it must not vote with an identity that
        // the other nodes do not know, because its successor might choose a lower one.
        if isWhole(node), record.claim?.isRecorded != false { return .admit(floor: floor ?? record.high) }
        // This incarnation was initialised, and has never voted, so it has forgotten nothing.
        if record.admitted == nil, record.prepared == node.runID { return .admit(floor: floor ?? record.high) }
        guard let remembers = memory(of: node) else { return .notice }
        if floor != nil {
            guard hasClaimed(node, known: peers.known) else { return .succeed(.claim) }
            if record.claim?.isRecorded == false {
                return .succeed(peers.recording >= majority ? .beginWait(waited: peers.silence) : .record)
            }
        }
        let advice = seemsWhole(node) ? "; if no replica ever takes its place, add ?failover=never to its URL" : ""
        let needed = neededMemory(in: cluster)
        guard remembers > needed else {
            return .wait(
                "it may have forgotten leases: it waits until it has forgotten nothing for \(needed)" + advice)
        }
        guard let floor else {
            return .wait(
                "it may have forgotten tokens, and only \(peers.highs.count) of \(majority) other admitted nodes "
                    + "answer: 'holdfast cluster doctor' says what to do" + advice)
        }
        return .admit(floor: floor)
    }
}
