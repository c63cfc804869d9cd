import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Judges one node's record and keys. The same facts give the same findings.
struct RecordChecks {
    let facts: NodeFacts
    let keys: LockKeys
    /// The descriptor that most nodes show.
    let cluster: ClusterDescriptor?
    let peers: AdmissionRule.Peers
    private(set) var findings: Findings
    /// The verdict of the admission rule; nil if there are not enough facts.
    private(set) var verdict: AdmissionRule.Verdict?

    /// - Parameter nodes: All nodes whose records and servers could be read.
    init(_ facts: NodeFacts, keys: LockKeys, cluster: ClusterDescriptor?, among nodes: [AdmissionRule.Node]) {
        self.facts = facts
        self.keys = keys
        self.cluster = cluster
        peers =
            if let node = facts.forAdmission, let cluster {
                AdmissionRule.peers(of: node, among: nodes, in: cluster)
            } else { AdmissionRule.Peers() }
        findings = Findings(node: facts.index)
    }

    private var key: String { "\(keys.prefix)node" }

    mutating func run() {
        guard facts.failure == nil else { return }
        record()
        admission()
        keysFound()
        scripts()
    }

    private mutating func record() {
        if let failure = facts.recordFailure {
            return findings.add(
                .error, .record, "its record \(key) cannot be read (\(failure.message))",
                why: "without it the node never votes",
                remedy: failure.serverPrefix == "WRONGTYPE"
                    ? "Another program uses this key: delete it, or give the lock cluster another prefix."
                    : "Allow this user the keys \(keys.prefix)* and the commands of hashes.",
                command: failure.serverPrefix == "WRONGTYPE" ? facts.shell("DEL \(key)") : nil)
        }
        if facts.isRecordDamaged {
            return findings.add(
                .error, .record, "its record \(key) is damaged", why: "the node never votes with it",
                remedy: "Delete it. The node is then blank, and is admitted like a node that lost its data.",
                command: facts.shell("DEL \(key)"))
        }
        if let retirement = facts.record?.retirement {
            return findings.add(
                .error, .record, "it was retired", why: "it grants no lock any more",
                remedy: "Follow its advice: \(retirement.advice).")
        }
        guard let record = facts.record, let cluster else { return }
        guard let own = record.descriptor else {
            return findings.add(
                .warning, .record, "it is blank: it shows no cluster's record",
                why: "it may have forgotten leases and tokens", remedy: "Nothing, if clients admit it again."
            )
        }
        let list = "For all clients, list the nodes in the order in which the cluster was initialised."
        if own.id != cluster.id {
            findings.add(
                .error, .record, "it belongs to the lock cluster \(own.id), not to \(cluster.id)",
                why: "a node that votes in two clusters could grant the same lock twice", remedy: list)
        } else if own.nodes != cluster.nodes {
            findings.add(
                .error, .record, "it was initialised for \(own.nodes) nodes, not \(cluster.nodes)",
                why: "two majorities of different clusters need not share a node", remedy: list)
        } else if record.index != facts.index {
            findings.add(
                .error, .record,
                "it is \(NodeName.of(record.index)) of the cluster, but listed as \(NodeName.of(facts.index))",
                why: "a node that is listed at another place could be counted twice", remedy: list)
        } else if own.maximumTTL != cluster.maximumTTL {
            findings.add(
                .error, .record,
                "its maximum TTL is \(own.maximumTTL.milliseconds) ms, the others' is "
                    + "\(cluster.maximumTTL.milliseconds) ms",
                why: "a node that lost a longer lease would not wait until it has ended",
                remedy: "Set it to the value of the others.",
                command: facts.shell("HSET \(key) maximum_ttl \(cluster.maximumTTL.milliseconds)"))
        } else if record.floor > record.high || record.floor < 0 {
            findings.add(
                .error, .record, "its floor \(record.floor) is above its high-water mark \(record.high)",
                why: "the record was edited, and another node could be admitted with a floor that is too low",
                remedy: "Raise the mark to the floor by an admission.",
                command: "holdfast cluster admit --node \(NodeName.of(facts.index)) --floor \(record.floor)")
        } else {
            findings.ok(
                .record, "\(NodeName.of(facts.index)) of \(own.nodes), floor \(record.floor), mark \(record.high)")
        }
    }

    private mutating func admission() {
        if let hazard = facts.evictionHazard {
            return findings.add(
                .error, .admission, "it does not vote: \(hazard)",
                why: "a node that evicts keys forgets locks and tokens", remedy: "See the finding about eviction.")
        }
        guard let node = facts.forAdmission, let cluster else { return }
        let verdict = AdmissionRule.judge(node, cluster: cluster, peers: peers)
        self.verdict = verdict
        let reason = verdict.reason ?? ""
        switch verdict {
        case .voting: findings.ok(.admission, "votes")
        case .foreign: break  // the finding about its record says why
        case .admit:
            findings.add(
                .warning, .admission, "does not vote yet: the next client that checks it admits it",
                why: "until then the cluster tolerates fewer failures", remedy: "Nothing, if clients run.")
        case .notice:
            findings.add(
                .warning, .admission, reason,
                why: "only then its wait of \(AdmissionRule.neededMemory(in: cluster).roundedUpSeconds) s begins",
                remedy: "Nothing, if clients run.")
        case .succeed:
            findings.add(
                .warning, .admission, reason,
                why: "it does not vote, so the cluster tolerates fewer failures", remedy: "Nothing, if clients run.")
        case .superseded:
            findings.add(
                .error, .identity,
                "\(NodeName.of(facts.index)) has two servers, and another one has superseded this one",
                why: "its votes no longer count, so clients that reach it tolerate fewer failures",
                remedy: "Give all clients the address of the other server, and stop this one. If the other one is "
                    + "gone, admit this one again.",
                command: admitting(in: cluster))
        case .stranger:
            findings.add(
                .error, .identity, reason, why: "it does not vote, so the cluster tolerates fewer failures",
                remedy: "Correct the address. If this server is meant to replace the node, admit it.",
                command: admitting(in: cluster))
        case .wait:
            let left = waits.map { ", \($0.roundedUpSeconds) s from now" } ?? ""
            findings.add(
                .warning, .admission, reason + left, why: "it does not vote, so the cluster tolerates fewer failures",
                remedy: waits == nil ? "See the finding about the cluster's quorum." : "Wait.")
        }
    }

    private func admitting(in cluster: ClusterDescriptor) -> String {
        "holdfast cluster admit --node \(NodeName.of(facts.index)) --wait "
            + "\(AdmissionRule.neededMemory(in: cluster).roundedUpSeconds + 2)s"
    }

    /// How long the node must still wait; nil if it need not wait.
    var waits: Duration? {
        guard let cluster, let node = facts.forAdmission, var memory = AdmissionRule.memory(of: node) else {
            return nil
        }
        switch verdict {
        case .wait?: break
        case .succeed?: memory = min(memory, peers.silence)
        default: return nil
        }
        let needed = AdmissionRule.neededMemory(in: cluster)
        return memory > needed ? nil : needed - memory
    }

    /// Whether the node is admitted when it has waited, if the other nodes stay as they are.
    var onlyWaits: Bool { waits != nil && peers.highs.count >= Quorum(nodes: cluster?.nodes ?? 1).majority }

    private mutating func keysFound() {
        if let failure = facts.censusFailure {
            return findings.add(
                .warning, .keys, "its keys could not be counted (\(failure.message))",
                why: "locks work without that, but 'holdfast locks' does not, and foreign keys stay unnoticed",
                remedy: "Allow this user SCAN, TYPE and PTTL.")
        }
        guard let census = facts.census else { return }
        let counted = "\(census.locks) locks, \(census.counters) counters" + (census.isComplete ? "" : " and more")
        if census.counters >= 100_000 {
            findings.add(
                .warning, .size, counted,
                why: "every name that was ever locked has a counter",
                remedy: "Delete unused counters.", command: "holdfast locks forget --idle 7d")
        } else {
            findings.ok(.size, counted)
        }
        if census.odd.isEmpty { return findings.ok(.keys, "no other program uses its keys") }
        let shown = census.odd.prefix(3).map { "\($0.key.printable) is \($0.what)" }.joined(separator: ", ")
        let more = census.odd.count > 3 ? ", and more" : ""
        findings.add(
            .error, .keys, shown + more,
            why: "Holdfast writes no such keys: their names cannot be locked, or their tokens may be issued twice",
            remedy: "Find out what writes them, and delete them. Never give a counter a TTL (PERSIST removes it).")
    }

    private mutating func scripts() {
        if let failure = facts.scriptFailure {
            return findings.add(
                .error, .scripts, "refuses scripts (\(failure.message))", why: "every step of a lock is a script",
                remedy: "Allow this user EVAL, EVALSHA and SCRIPT LOAD, and the keys \(keys.prefix)*.")
        }
        let denied = facts.denied.filter { $0 != "?" }
        if !denied.isEmpty {
            let rights = Array(Set(denied)).sorted().map { "+\($0.lowercased())" }.joined(separator: " ")
            let user = facts.configuration.username ?? "default"
            findings.add(
                .error, .scripts, "this user may not call \(Array(Set(denied)).sorted().joined(separator: ", "))",
                why: "the lock scripts need them, for all keys and channels that begin with \(keys.prefix)",
                remedy: "Allow them. Redis refuses a pattern if the user has * already, which does no harm.",
                command: [rights, "'~\(keys.prefix)*'", "'&\(keys.prefix)released:*'"]
                    .map { facts.shell("ACL SETUSER \(user) \($0)") }.joined(separator: "; "))
        } else if let failure = facts.writeFailure, !["READONLY", "OOM"].contains(failure.serverPrefix) {
            // Replicas and full nodes have findings of their own.
            let needsReplicas: Bool = failure.serverPrefix == "NOREPLICAS"
            findings.add(
                .error, .scripts, "refuses writes (\(failure.message))", why: "it can grant no lock",
                remedy: needsReplicas
                    ? "Lock nodes have no replicas, so let it write without them."
                    : "Remove the cause that the server names. docs/operate/lock-nodes.md lists a lock user's rights.",
                command: needsReplicas ? facts.shell("CONFIG SET min-replicas-to-write 0") : nil)
        } else if facts.denied.isEmpty, facts.interruption == nil {
            findings.ok(.scripts, "runs the lock scripts")
        }
    }
}

extension String {
    /// Without control characters and not too long, because any program may have written the key.
    fileprivate var printable: String {
        String(unicodeScalars.prefix(80).map { $0.value < 32 || $0.value == 127 ? "?" : Character($0) })
    }
}
