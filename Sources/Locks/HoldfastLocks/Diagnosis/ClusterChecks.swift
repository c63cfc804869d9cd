import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Judges the cluster as a whole. The same facts give the same findings.
struct ClusterChecks {
    let facts: [NodeFacts]
    let cluster: ClusterDescriptor?
    let verdicts: [AdmissionRule.Verdict?]
    let waits: [Duration?]
    /// The places of the nodes that are admitted when they have waited.
    let following: Set<Int>
    private(set) var findings = Findings(node: nil)

    init(
        _ facts: [NodeFacts], cluster: ClusterDescriptor?, verdicts: [AdmissionRule.Verdict?], waits: [Duration?],
        following: Set<Int> = []
    ) {
        self.facts = facts
        self.cluster = cluster
        self.verdicts = verdicts
        self.waits = waits
        self.following = following
    }

    private var majority: Int { Quorum(nodes: facts.count).majority }

    mutating func run() {
        identity()
        secondServers()
        size()
        descriptor()
        quorum()
        clocks()
        floors()
    }

    private mutating func identity() {
        let groups = Dictionary(grouping: facts.filter { $0.server != nil }) { $0.server?.runID ?? "" }
        let twins = groups.values.filter { $0.count > 1 }.sorted { $0[0].index < $1[0].index }
        if twins.isEmpty { return findings.ok(.identity, "every listed node is a server of its own") }
        for group in twins {
            let names = group.map { NodeName.of($0.index) }.joined(separator: " and ")
            findings.add(
                .error, .identity, "\(names) are the same server",
                why: "a majority could then consist of too few servers",
                remedy: "List every server once, under one name.")
        }
    }

    /// Superseded servers that clients have reported. Those in the doctor's own list have findings of their own.
    private mutating func secondServers() {
        let reports = Set(facts.compactMap { $0.record?.secondServer }).sorted { $0.text < $1.text }
        for report in reports where verdicts.indices.contains(report.place) && verdicts[report.place] != .superseded {
            findings.add(
                .error, .identity,
                "\(NodeName.of(report.place)) has two servers: clients still reach the superseded one at "
                    + "\(report.address)",
                why: "its votes no longer count, so these clients tolerate fewer failures",
                remedy: "Restart them with the address of the new server, and stop the old one.")
        }
    }

    private mutating func size() {
        let count = facts.count
        if count == 1 {
            findings.add(
                .warning, .quorum, "a single node", why: "it tolerates no failure: for development only",
                remedy: "Use three or five independent servers.")
        } else if count % 2 == 0 {
            findings.add(
                .warning, .quorum, "\(count) nodes, an even number",
                why: "\(majority) of them must vote, and \(count - 1) nodes tolerate as many failures",
                remedy: "Use an odd number of nodes. 'holdfast cluster move' changes it.")
        }
    }

    private mutating func descriptor() {
        guard let cluster else {
            // Retired nodes have findings of their own.
            guard facts.contains(where: { $0.record != nil }), facts.allSatisfy({ $0.record?.retirement == nil }) else {
                return
            }
            let claims = facts.compactMap { facts in
                facts.record?.descriptor.map { own in
                    "\(NodeName.of(facts.index)) is \(NodeName.of(facts.record?.index)) of \(own.nodes) of \(own.id)"
                }
            }
            if !claims.isEmpty {
                let shown: [ClusterDescriptor] = facts.compactMap { $0.record?.descriptor }
                let isOtherSize: Bool = shown.allSatisfy { $0 == shown[0] } && shown[0].nodes != facts.count
                let what: String =
                    isOtherSize
                    ? "the cluster has \(shown[0].nodes) nodes, but the list has \(facts.count)"
                    : "the nodes disagree about their cluster: \(claims.joined(separator: ", "))"
                return findings.add(
                    .error, .descriptor, what,
                    why: "clients use the record that a majority of the listed nodes shows",
                    remedy: "List exactly the nodes of one cluster, in the order in which it was initialised.")
            }
            guard facts.allSatisfy({ $0.record != nil }) else {
                return findings.add(
                    .error, .descriptor, "the nodes that could be read are blank",
                    why: "the others may still have the cluster's record and tokens",
                    remedy: "Bring the others back first; see the findings about them.")
            }
            return findings.add(
                .error, .descriptor, "no node shows the record of a cluster of \(facts.count)",
                why: "blank servers must be initialised before they can grant locks",
                remedy: "Initialise them. If they have lost a cluster, stop its other servers first, and restart "
                    + "its clients afterwards.",
                command: "holdfast cluster init")
        }
        let shown = facts.count { $0.record?.descriptor == cluster && $0.record?.index == $0.index }
        let what = "\(shown) of \(facts.count) nodes show the record of cluster \(cluster.id)"
        if shown >= majority { return findings.ok(.descriptor, what) }
        findings.add(
            .error, .descriptor, what, why: "clients need the same record from a majority, \(majority) nodes",
            remedy: "Bring back nodes that have their data, or admit other nodes: see the finding about the quorum.")
    }

    /// Which nodes vote. If there is no majority, and there will be none by itself, which nodes the operator must
    /// admit.
    private mutating func quorum() {
        let answering = facts.count(where: \.isPresent)
        let voting = verdicts.count { $0 == .voting }
        let what = "\(voting) of \(facts.count) nodes vote, \(majority) are needed"
        if voting >= majority {
            if voting == majority, facts.count > 1 {
                return findings.add(
                    .warning, .quorum, what, why: "after the next loss no lock can be acquired or renewed",
                    remedy: "Bring the other nodes back; see the findings about them.")
            }
            return findings.ok(.quorum, what)
        }
        if answering < majority {
            return findings.add(
                .error, .quorum, what + ", \(answering) answer", why: "no lock can be acquired or renewed",
                remedy: "Bring nodes back, if possible with their data.")
        }
        guard cluster != nil else { return }
        let soon = verdicts.indices.count { place in
            switch verdicts[place] {
            case .admit?: true
            case .succeed?: waits[place] == nil
            default: false
            }
        }
        let shown = facts.count { $0.record?.descriptor == cluster && $0.record?.index == $0.index }
        if voting + soon >= majority, shown >= majority {
            return findings.add(
                .warning, .quorum, what, why: "the next client admits \(soon) more",
                remedy: "Nothing: run any command, such as 'holdfast lock check -- true'.")
        }
        let patience = following.compactMap { waits[$0] }.sorted()
        if voting + soon + patience.count >= majority, shown >= majority {
            let last = patience[majority - voting - soon - 1]
            return findings.add(
                .error, .quorum, what, why: "no lock can be acquired or renewed",
                remedy: "Wait \(last.roundedUpSeconds) s. Then the next client admits as many nodes as are needed.")
        }
        let missing = max(majority - voting - soon, majority - shown)
        let candidates = facts.indices.filter { place in
            switch verdicts[place] {
            case .wait?, .notice?, .succeed?, .superseded?, .stranger?: true
            default: false
            }
        }.sorted { (waits[$0] ?? .zero, $0) < (waits[$1] ?? .zero, $1) }
        guard candidates.count >= missing else {
            return findings.add(
                .error, .quorum, what, why: "no lock can be acquired or renewed",
                remedy: "Bring nodes back, or repair the nodes as the findings above say.")
        }
        let away = facts.count - answering
        for place in candidates.prefix(missing) {
            // The wait of a node whose loss is noticed only now has not begun yet.
            let rest = verdicts[place]?.isBeforeWait == true ? cluster.map(AdmissionRule.neededMemory) : nil
            let wait = (waits[place] ?? rest).map { " --wait \($0.roundedUpSeconds + 1)s" } ?? ""
            findings.add(
                .error, .quorum, what + ": too few are left to admit the others by themselves",
                why: "no lock can be acquired or renewed",
                remedy: (away > 0 ? "First bring back the \(away) that do not answer, if they have their data. " : "")
                    + "Admit \(NodeName.of(place)) with a floor above every token that was ever issued, "
                    + "such as the clock's.",
                command: "holdfast cluster admit --node \(NodeName.of(place)) --floor-from-clock\(wait)")
        }
    }

    private mutating func clocks() {
        let clocks = facts.compactMap { facts in facts.clock.map { (facts.index, $0) } }
        guard let earliest = clocks.min(by: { $0.1.ahead < $1.1.ahead }),
            let latest = clocks.max(by: { $0.1.ahead < $1.1.ahead }), clocks.count > 1
        else { return }
        let spread = latest.1.ahead - earliest.1.ahead
        let certain = spread - earliest.1.uncertainty - latest.1.uncertainty
        let what =
            "the nodes' clocks differ by at most \(max(spread, .zero).milliseconds) ms, give or take "
            + "\((earliest.1.uncertainty + latest.1.uncertainty).milliseconds + 1) ms"
        if certain > .seconds(1) {
            findings.add(
                .warning, .clocks,
                "the clock of \(NodeName.of(latest.0)) is \(spread.milliseconds) ms ahead of "
                    + "\(NodeName.of(earliest.0))'s",
                why: "locks need no common time, but a clock that is corrected in a step ends leases early, and a "
                    + "floor from a clock that is behind may be too low",
                remedy: "Run NTP on every machine (chronyc tracking shows its state).")
        } else {
            findings.ok(.clocks, what)
        }
    }

    private mutating func floors() {
        let voters = facts.indices.filter { verdicts[$0] == .voting }.compactMap { facts[$0].record }
        guard let low = voters.map(\.floor).min(), let high = voters.map(\.floor).max() else { return }
        findings.ok(
            .floors,
            low == high
                ? "all voting nodes have the floor \(high)"
                : "floors from \(low) to \(high): a new name takes a second round until 'holdfast locks forget' makes "
                    + "them equal")
    }
}

extension AdmissionRule.Verdict {
    fileprivate var isBeforeWait: Bool {
        switch self {
        case .notice, .superseded, .stranger: true
        case .voting, .admit, .succeed, .wait, .foreign: false
        }
    }
}
