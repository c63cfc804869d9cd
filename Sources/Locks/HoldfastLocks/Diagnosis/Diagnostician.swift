import HoldfastRedis
import HoldfastValues

/// Makes a diagnosis of the facts about the nodes. The same facts give the same diagnosis.
struct Diagnostician {
    let facts: [NodeFacts]
    let configuration: LockClusterConfiguration
    let keys: LockKeys

    func diagnosis() -> Diagnosis {
        let cluster = shownCluster
        let nodes = facts.compactMap(\.forAdmission)
        var findings: [Diagnosis.Finding] = []
        var verdicts: [AdmissionRule.Verdict?] = []
        var waits: [Duration?] = []
        var following: Set<Int> = []
        for node in facts {
            var server = NodeChecks(node, nodeTimeout: configuration.nodeTimeout)
            server.run()
            var record = RecordChecks(node, keys: keys, cluster: cluster, among: nodes)
            record.run()
            findings += server.findings.all + record.findings.all
            verdicts.append(record.verdict)
            waits.append(record.waits)
            if record.onlyWaits { following.insert(waits.count - 1) }
        }
        var together = ClusterChecks(facts, cluster: cluster, verdicts: verdicts, waits: waits, following: following)
        together.run()
        findings += together.findings.all
        return Diagnosis(
            nodes: facts.indices.map { summary($0, verdicts[$0], waits[$0], in: cluster) }, findings: findings,
            cluster: cluster,
            majority: Quorum(nodes: facts.count).majority)
    }

    private var shownCluster: ClusterDescriptor? {
        let records = facts.compactMap { facts in facts.record.map { (index: facts.index, record: $0) } }
        return try? OperatorAdmission.descriptor(in: records, listed: facts.count).get()
    }

    private func summary(
        _ place: Int, _ verdict: AdmissionRule.Verdict?, _ waits: Duration?, in cluster: ClusterDescriptor?
    ) -> Diagnosis.Node {
        let facts = facts[place]
        var node = Diagnosis.Node(index: facts.index, server: facts.configuration.address.description)
        node.failure = facts.isPresent ? nil : (facts.failure ?? facts.interruption)?.message
        let members = self.facts.compactMap(\.record).filter { $0.descriptor != nil && $0.descriptor == cluster }
        node.addresses = Set(members.flatMap { $0.addresses[place] }).sorted()
        node.version = facts.version
        node.uptime = facts.server.map { max($0.uptime, .zero) }
        node.roundTrip = facts.roundTrips.min()
        node.clockAhead = facts.clock?.ahead
        node.votes = verdict == .voting
        node.waits = waits
        node.locks = facts.census?.locks ?? 0
        node.counters = facts.census?.counters ?? 0
        node.isCounted = facts.census?.isComplete ?? false
        node.floor = facts.record?.floor
        node.high = facts.record?.high
        node.standing = verdict?.reason
        return node
    }
}
