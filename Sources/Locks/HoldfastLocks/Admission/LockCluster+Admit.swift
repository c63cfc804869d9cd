public import HoldfastRedis
public import HoldfastRuntime
import HoldfastValues

extension LockCluster {
    /// Admits a node because an operator says so. It is needed when so many nodes may have forgotten that no majority
    /// is left to admit them: three of five lost their data at once, for example, or all were restarted without
    /// `appendfsync always`.
    ///
    /// **A floor that is too low is dangerous**: tokens would be issued a second time, and a resource could accept a
    /// write of a holder whose lease ended long ago. The node begins above `floor`, and always above the marks of all
    /// nodes that answer. If its record was lost, it is copied from another node. When a majority votes again, clients
    /// admit the other nodes by themselves.
    ///
    /// It also gives the place to a new server at another address, or back to a superseded one. That supersedes the
    /// server that has had it until then.
    ///
    /// Repeating the call does no harm, and neither do two calls at once, because a floor never sinks. If the node
    /// votes already, the call only raises its floor, and only if a floor is given.
    /// - Parameters:
    ///   - node: The node's place in the configuration, from 0.
    ///   - patience: How long to wait until the node has forgotten nothing for longer than the cluster's maximum TTL.
    /// - Throws: ``AdmissionError``.
    public static func admit(
        _ node: Int, of configuration: LockClusterConfiguration, floor: AdmissionFloor,
        patience: Duration = .zero, transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime()
    ) async throws(AdmissionError) -> NodeAdmission {
        do { try configuration.validate() } catch { throw .invalid("\(error)") }
        guard configuration.nodes.indices.contains(node) else {
            throw .invalid("no node has the index \(node): \(configuration.nodes.count) are listed, from 0")
        }
        if case .atLeast(let number) = floor, !(0...AdmissionFloor.maximum).contains(number) {
            throw .invalid("a floor of \(number) is not between 0 and 2^52")
        }
        let clients = NodeClients(
            configuration.nodes, scripts: LockScripts.admission + LockScripts.membership, transport: transport,
            runtime: runtime)
        let admitter = OperatorAdmitter(
            clients: clients, keys: LockKeys(prefix: configuration.prefix), index: node, floor: floor, runtime: runtime)
        let outcome: Result<NodeAdmission, AdmissionError>
        do throws(AdmissionError) { outcome = .success(try await admitter.run(patience)) } catch {
            outcome = .failure(error)
        }
        await clients.close()
        return try outcome.get()
    }
}

private struct OperatorAdmitter: Sendable {
    let clients: NodeClients
    let keys: LockKeys
    /// The place of the node to admit.
    let index: Int
    let floor: AdmissionFloor
    let runtime: any Runtime

    private var client: RedisClient { clients.all[index] }
    private var majority: Int { Quorum(nodes: clients.all.count).majority }

    func run(_ patience: Duration) async throws(AdmissionError) -> NodeAdmission {
        let deadline = runtime.now.advanced(by: patience)
        var changes = 0
        while true {
            switch try await step(deadline) {
            case .done(let admission): return admission
            case .waited: continue
            case .changed: changes += 1
            }
            guard changes < 20 else {
                throw refused("its record is damaged or changes all the time: look at its key \(keys.prefix)node")
            }
        }
    }

    private enum Step {
        case done(NodeAdmission)
        case waited
        /// The node's record has changed, so the node must be read again.
        case changed
    }

    private func step(_ deadline: Instant) async throws(AdmissionError) -> Step {
        if Task.isCancelled { throw .cancelled }
        let nodes = try await readNodes()
        guard var node = nodes.first(where: { $0.index == index }) else { return .changed }
        if let retirement = node.record.retirement { throw refused(retirement.advice) }
        if let twin = nodes.first(where: { $0.runID == node.runID && $0.index != index }) {
            throw refused("it is the same server as \(NodeName.of(twin.index)): every node must be a server of its own")
        }
        let cluster: ClusterDescriptor
        switch OperatorAdmission.descriptor(in: nodes.map { ($0.index, $0.record) }, listed: clients.all.count) {
        case .success(let known): cluster = known
        case .failure(let refusal): throw refused(refusal.sentence)
        }
        if let hazard = await client.evictionHazard() { throw refused("\(hazard)") }
        let peers = AdmissionRule.peers(of: node, among: nodes, in: cluster)
        let verdict = OperatorAdmission.judge(
            node, cluster: cluster,
            highs: nodes.filter { $0.record.descriptor == cluster }.map { max($0.record.high, $0.record.floor) },
            peers: peers, floor: try await floorNumber())
        if node.record.claim?.runID == node.runID, !peers.addresses.contains(node.address) {
            for other in nodes where other.index != index && other.belongs(to: cluster) {
                _ = try? await clients.all[other.index].pipeline(other.record.addresses.replacement(by: node, keys))
            }
        }
        switch verdict {
        case .refused(let sentence): throw refused(sentence)
        case .notice:
            try await ask { client throws(RedisError) in
                try await client.run(LockScripts.notice, keys: [keys.node], idempotent: true)
            }
            return .changed
        case .succeed(let step):
            try await perform(step, for: node, among: nodes, in: cluster)
            return .changed
        case .tooEarly(let remaining):
            guard runtime.now.advanced(by: remaining) <= deadline else {
                throw .tooEarly(server: client.server, remaining: remaining)
            }
            do { try await runtime.sleep(for: min(remaining, .seconds(1))) } catch { throw .cancelled }
            return .waited
        case .admit(let floor):
            let votedBefore = AdmissionRule.votes(node, in: cluster)
            // Without a majority of voters, the nodes that answer have not recorded its identity yet.
            try await perform(.record, for: node, among: nodes, in: cluster)
            // Stored with the admission, because they tell whether the data can be trusted after the next restart.
            if !node.syncsEveryWrite { node.syncsEveryWrite = await client.syncsEveryWrite() }
            node.ownName = await client.ownName()
            // A server that was restarted or flushed since it was read must be read again.
            guard try await admit(node, cluster, floor, peers.known) else { return .changed }
            let others = nodes.filter { $0.index != index }
            let voting = others.count { Self.votesSoon($0, among: others, in: cluster, admittedFloor: floor) }
            return .done(
                NodeAdmission(
                    node: index, server: client.server, cluster: cluster, floor: max(floor, node.record.floor),
                    votedBefore: votedBefore, voting: voting + 1, majority: majority))
        }
    }

    /// Whether another node votes, or will when a client checks it next, now that one more node is admitted.
    private static func votesSoon(
        _ node: AdmissionRule.Node, among others: [AdmissionRule.Node], in cluster: ClusterDescriptor,
        admittedFloor: Int64
    ) -> Bool {
        var peers = AdmissionRule.peers(of: node, among: others, in: cluster)
        peers.highs.append(admittedFloor)
        switch AdmissionRule.judge(node, cluster: cluster, peers: peers) {
        case .voting, .admit: return true
        case .notice, .succeed, .wait, .superseded, .stranger, .foreign: return false
        }
    }

    private func perform(
        _ step: Succession, for node: AdmissionRule.Node, among nodes: [AdmissionRule.Node],
        in cluster: ClusterDescriptor
    ) async throws(AdmissionError) {
        try await ask { _ throws(RedisError) in
            try await step.perform(
                for: node, among: nodes, in: cluster, clients: clients.all, keys: keys, runtime: runtime)
        }
    }

    private func admit(
        _ node: AdmissionRule.Node, _ cluster: ClusterDescriptor, _ floor: Int64, _ known: Membership
    ) async throws(AdmissionError) -> Bool {
        try await ask { client throws(RedisError) in
            try await client.run(
                LockScripts.admit, keys: [keys.node],
                arguments: LockScripts.admitArguments(
                    node, cluster, floor: floor, known: known,
                    identity: AdmissionRule.nextIdentity(of: node, runtime: runtime)), idempotent: true)
        }.integer == 1
    }

    /// Reads every node that answers; the node to admit must answer. Uptimes are as of before the first question, so
    /// the other nodes' marks are read after the wait that the uptime proves.
    private func readNodes() async throws(AdmissionError) -> [AdmissionRule.Node] {
        let began = runtime.now
        let results = await clients.onAll { [keys, runtime] index, client throws(RedisError) in
            let info = try await client.ready()
            let record = try await NodeRecord.read(client, keys)
            let text = try await client.send(RedisCommand("INFO", "server").idempotent).text
            guard let fresh = text.flatMap({ ServerInfo(info: $0) }), fresh.runID == info.runID else {
                throw RedisError(.disconnected, .notSent, "it was restarted just now", server: client.server)
            }
            var node = AdmissionRule.Node(
                record: record, index: index, runID: fresh.runID,
                uptime: fresh.uptime - began.duration(to: runtime.now), syncsEveryWrite: false,
                neverFailsOver: client.configuration.neverFailsOver, address: "\(client.configuration.address)")
            if !node.isAdmitted {
                node.syncsEveryWrite = await client.syncsEveryWrite()
                node.ownName = await client.ownName()
            }
            return node
        }
        if case .failure(let error) = results[index] { throw .unreachable(error) }
        return results.compactMap { try? $0.get() }
    }

    private func floorNumber() async throws(AdmissionError) -> Int64? {
        switch floor {
        case .fromOtherNodes: return nil
        case .atLeast(let number): return number
        case .fromClock:
            switch try await ask({ client throws(RedisError) in try await client.clockFloor(runtime) }) {
            case .success(let number): return number
            case .failure(let refusal): throw refused(refusal.sentence + ", or give a number as the floor")
            }
        }
    }

    @discardableResult
    private func ask<Reply>(
        _ body: (RedisClient) async throws(RedisError) -> Reply
    ) async throws(AdmissionError) -> Reply {
        do throws(RedisError) { return try await body(client) } catch {
            if error.code == .cancelled { throw .cancelled }
            throw .unreachable(error)
        }
    }

    private func refused(_ sentence: String) -> AdmissionError { .refused(server: client.server, sentence) }
}
