import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import Logging
import Synchronization

/// Checks each node after its connection was made: reads its record, and admits the node when ``AdmissionRule`` allows
/// it. Every client does so, and two clients at the same time do no harm.
final class NodeAdmitter: Admitter {
    private let nodes: [LockNode]
    private let keys: LockKeys
    private let runtime: any Runtime
    private let logger: Logger
    private let descriptor = Mutex<ClusterDescriptor?>(nil)
    /// The run ids of servers that were seen with a policy that evicts keys, by the nodes' places.
    private let evicting = Mutex<[Int: String]>([:])
    private let superseded: SupersededServers
    /// Why this client must use none of its nodes.
    private let refusal: Mutex<String?> = Mutex(nil)

    init(_ nodes: [LockNode], keys: LockKeys, runtime: any Runtime, logger: Logger) {
        self.nodes = nodes
        self.keys = keys
        self.runtime = runtime
        self.logger = logger
        superseded = SupersededServers(keys: keys, runtime: runtime)
    }

    /// The cluster's descriptor; nil until a majority of nodes has shown it.
    var cluster: ClusterDescriptor? { descriptor.withLock { $0 } }

    var isRefused: Bool { refusal.withLock { $0 != nil } }

    /// Takes the vote from all nodes, for this client. Nil gives it back.
    func refuse(_ reason: String?) {
        guard refusal.withLock({ exchange(&$0, with: reason) }) != reason else { return }
        for node in nodes { node.requestCheck() }
    }

    func run(_ changes: AsyncStream<Void>, afterCheck: @Sendable () -> Void) async {
        var changes = changes.makeAsyncIterator()
        while !Task.isCancelled {
            let hasChangedNode = await checkNodes()
            afterCheck()
            // A server's wait begins only after several steps, and this client may be short-lived.
            if hasChangedNode { continue }
            if nodes.allSatisfy(\.isSettled) {
                guard await changes.next() != nil else { return }
            } else {
                try? await runtime.sleep(for: .milliseconds(100) + runtime.jitter(upTo: .milliseconds(100)))
            }
        }
    }

    /// A connected node, and what it says about itself.
    private struct CheckedNode: Sendable {
        var node: LockNode
        var facts: AdmissionRule.Node
        /// The reply to `INFO memory`; nil if the command is forbidden.
        var memory: String?
    }

    /// - Returns: Whether it has changed a node, so that all must be read again.
    private func checkNodes() async -> Bool {
        var checked = await readNodes()
        for one in checked {
            if let retirement = one.facts.record.retirement { settle(one, .retired(retirement.advice)) }
        }
        checked.removeAll { $0.facts.record.retirement != nil }
        guard let cluster = findDescriptor(in: checked) else { return false }
        for place in checked.indices where checked[place].node.isUndecided && !checked[place].facts.isAdmitted {
            checked[place].facts.syncsEveryWrite = await checked[place].node.client.syncsEveryWrite()
            checked[place].facts.ownName = await checked[place].node.client.ownName()
            if !checked[place].facts.record.hasLineage {
                checked[place].facts.isUsedOtherwise = await checked[place].node.client.isUsedOtherwise(
                    keys, name: checked[place].facts.ownName)
            }
        }
        let all = checked.map(\.facts)
        if await Gossip(clients: nodes.map(\.client), keys: keys).spread(among: all, in: cluster) { return true }
        let known = Membership(knownTo: all.map(\.record), in: cluster)
        var hasChangedNode = false
        for one in checked where one.node.isUndecided || known.supersedes(one.facts.record, at: one.facts.index) {
            // A server that is listed twice, under two names, would vote twice.
            if let twin = all.first(where: { $0.runID == one.facts.runID && $0.index != one.facts.index }) {
                settle(one, .foreign("it is the same server as \(NodeName.of(twin.index))"))
                continue
            }
            if await mayForget(one, cluster) { continue }
            if await judge(one, cluster, among: all) { hasChangedNode = true }
        }
        return hasChangedNode
    }

    /// Whether the server may evict locks and counters, or has done so. It must not vote then.
    private func mayForget(_ checked: CheckedNode, _ cluster: ClusterDescriptor) async -> Bool {
        let (client, runID, index) = (checked.node.client, checked.facts.runID, checked.facts.index)
        let hazard = await client.evictionHazard(memory: checked.memory)
        if let hazard { settle(checked, .waiting("\(hazard)")) }
        if case .evicts = hazard {
            evicting.withLock { $0[index] = runID }
            // Keys that it evicts now are still missing after a restart with a better policy, even if it syncs every
            // write.
            if checked.facts.record.durable, checked.facts.record.descriptor == cluster {
                _ = try? await client.send(RedisCommand("HDEL", keys.node, "durable").idempotent)
            }
        }
        // Without its vote it has nothing left to lose.
        if hazard == nil, !checked.facts.isAdmitted { evicting.withLock { $0[index] = nil } }
        guard checked.facts.isAdmitted, evicting.withLock({ $0[index] }) == runID else { return hazard != nil }
        // Checked once more after its policy was corrected, because it may have evicted keys until then.
        let reply = try? await client.run(
            LockScripts.distrust, keys: [keys.node], arguments: [RedisArgument(runID)], idempotent: true)
        if hazard == nil, reply != nil { evicting.withLock { $0[index] = nil } }
        return hazard != nil || reply?.integer != 0
    }

    /// - Returns: Whether it has changed a node.
    private func judge(
        _ checked: CheckedNode, _ cluster: ClusterDescriptor, among all: [AdmissionRule.Node]
    ) async -> Bool {
        let client = checked.node.client
        let peers = AdmissionRule.peers(of: checked.facts, among: all, in: cluster)
        func perform(_ step: Succession) async -> Bool {
            await change(checked, by: "members") { () throws(RedisError) in
                try await step.perform(
                    for: checked.facts, among: all, in: cluster, clients: nodes.map(\.client), keys: keys,
                    runtime: runtime)
            }
        }
        switch AdmissionRule.judge(checked.facts, cluster: cluster, peers: peers) {
        case .voting:
            if checked.facts.record.format < StoredFormat.current {
                // The node votes without its number too, and the next client tries again.
                _ = try? await client.run(LockScripts.migrate, keys: [keys.node], idempotent: true)
            }
            settle(
                checked,
                .voting(
                    VoterView.Voter(runID: checked.facts.runID, identity: checked.facts.identity, cluster: cluster.id)))
        case .stranger(let reason):
            if !peers.addresses.isEmpty, checked.node.current != .waiting(reason) {
                logger.error("a lock node is not used", metadata: ["node": "\(client.server)", "why": "\(reason)"])
            }
            settle(checked, .waiting(reason))
        case .foreign(let reason): settle(checked, .foreign(reason))
        case .wait(let reason): settle(checked, .waiting(reason))
        case .superseded:
            settle(checked, .superseded)
            if let step = AdmissionRule.comeback(of: checked.facts, in: cluster, peers: peers), await perform(step) {
                return true
            }
            await superseded.leave(checked.node, runID: checked.facts.runID, among: nodes)
        case .notice:
            settle(checked, .waiting("it is blank: it may have forgotten leases and tokens"))
            return await change(checked, by: LockScripts.notice.name) { () throws(RedisError) in
                try await client.run(LockScripts.notice, keys: [keys.node]).integer == 1
            }
        case .succeed(let step):
            settle(checked, .waiting("it may have forgotten leases: the other nodes record that it has its place"))
            return await perform(step)
        case .admit(let floor):
            let arguments = LockScripts.admitArguments(
                checked.facts, cluster, floor: floor, known: peers.known,
                identity: AdmissionRule.nextIdentity(of: checked.facts, runtime: runtime))
            let isAdmitted = await change(checked, by: LockScripts.admit.name) { () throws(RedisError) in
                try await client.run(LockScripts.admit, keys: [keys.node], arguments: arguments).integer == 1
            }
            if isAdmitted {
                logger.info("admitted a lock node", metadata: ["node": "\(client.server)", "floor": "\(floor)"])
            }
            return isAdmitted
        }
        return false
    }

    /// Runs a script that changes the node's record. A server that refuses it says why, for example that scripts may
    /// not call INFO.
    private func change(
        _ checked: CheckedNode, by script: String, _ call: () async throws(RedisError) -> Bool
    ) async -> Bool {
        do throws(RedisError) { return try await call() } catch {
            if error.code == .server {
                settle(checked, .waiting("it refuses the script '\(script)': \(error.message)"))
            }
            return false
        }
    }

    private func settle(_ checked: CheckedNode, _ standing: LockNode.Standing) {
        if let reason = refusal.withLock({ $0 }), !standing.isRetired {
            return checked.node.settle(.waiting(reason), runID: checked.facts.runID)
        }
        if case .foreign(let reason) = standing, checked.node.current != standing {
            logger.error(
                "a lock node is not used", metadata: ["node": "\(checked.node.client.server)", "why": "\(reason)"])
        }
        checked.node.settle(standing, runID: checked.facts.runID)
        // A refusal may have come in between.
        if isRefused { checked.node.requestCheck() }
    }

    /// Reads the records of all connected nodes at the same time.
    private func readNodes() async -> [CheckedNode] {
        let keys = self.keys
        let runtime = self.runtime
        // One time for all nodes, before the first one is asked. A node's uptime proves how long it has waited, and the
        // other nodes' marks must be read after that wait, even if this client is suspended between two questions.
        let began = runtime.now
        return await withTaskGroup(of: CheckedNode?.self) { group in
            for node in nodes {
                group.addTask {
                    guard let info = try? node.client.serverInfo() else { return nil }
                    let infos = [RedisCommand("INFO", "server"), RedisCommand("INFO", "memory")]
                    guard let replies = try? await node.client.pipeline(NodeRecord.queries(keys) + infos) else {
                        return nil
                    }
                    let record: NodeRecord
                    do throws(RedisError) { record = try NodeRecord(replies, server: node.client.server) } catch {
                        // Otherwise the node would count as silent.
                        if error.code == .server, node.isUndecided {
                            node.settle(.waiting("it answers \(error.message)"), runID: info.runID)
                        }
                        return nil
                    }
                    let texts = replies.suffix(infos.count).map { (try? $0.get())?.text }
                    guard let fresh = texts[0].flatMap({ ServerInfo(info: $0) }), fresh.runID == info.runID else {
                        return nil
                    }
                    let facts = AdmissionRule.Node(
                        record: record, index: node.index, runID: fresh.runID,
                        // The uptime before the question was sent, so that it is never too long.
                        uptime: fresh.uptime - began.duration(to: runtime.now), syncsEveryWrite: false,
                        neverFailsOver: node.client.configuration.neverFailsOver,
                        address: "\(node.client.configuration.address)",
                        isNewlyReached: fresh.uptime - info.uptime <= .seconds(2))
                    return CheckedNode(node: node, facts: facts, memory: texts[1])
                }
            }
            var checked: [CheckedNode] = []
            for await case let one? in group { checked.append(one) }
            return checked.sorted { $0.facts.index < $1.facts.index }
        }
    }

    /// The descriptor that a majority of the listed nodes shows; nil if there is none.
    private func findDescriptor(in checked: [CheckedNode]) -> ClusterDescriptor? {
        if let known = cluster { return known }
        let majority = Quorum(nodes: nodes.count).majority
        for candidate in Set(checked.compactMap(\.facts.record.descriptor)) where candidate.nodes == nodes.count {
            let shown = checked.count { $0.facts.record.descriptor == candidate && $0.facts.isAtItsPlace }
            if shown >= majority {
                descriptor.withLock { $0 = candidate }
                return candidate
            }
        }
        let placed = checked.count { $0.facts.isAtItsPlace && $0.facts.record.descriptor?.nodes == nodes.count }
        for one in checked { settle(one, .waiting(reasonToWait(one.facts, placed: placed, majority: majority))) }
        return nil
    }

    /// Why a node waits while no descriptor is known.
    /// - Parameter placed: How many nodes show a record of a cluster of this size at their place.
    private func reasonToWait(_ node: AdmissionRule.Node, placed: Int, majority: Int) -> String {
        switch node.record.descriptor {
        case nil where placed > 0: "it is blank: it may have forgotten leases and tokens"
        case nil: "it is blank: no lock cluster was initialised; 'holdfast cluster init' does it"
        case let own? where own.nodes == nodes.count && node.isAtItsPlace:
            "only \(placed) of the \(majority) needed nodes show a cluster's record: "
                + "'holdfast cluster doctor' says what to do"
        case let other?:
            "it was initialised as \(NodeName.of(node.record.index)) of \(other.nodes), "
                + "but is listed as \(NodeName.of(node.index)) of \(nodes.count): "
                + "list all its cluster's nodes, in their order"
        }
    }
}

extension LockNode {
    /// Whether there is nothing to do until its connection changes.
    fileprivate var isSettled: Bool {
        switch current {
        case .voting, .foreign: true
        case .unknown: connectionError != nil
        case .waiting, .superseded, .retired: false
        }
    }

    fileprivate var isUndecided: Bool {
        switch current {
        case .unknown, .waiting, .superseded, .retired: true
        case .voting, .foreign: false
        }
    }
}
