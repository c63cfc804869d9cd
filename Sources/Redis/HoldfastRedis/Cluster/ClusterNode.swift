/// A node of a Redis Cluster, as a line of `CLUSTER NODES` or of a node's `nodes.conf` describes it.
package struct ClusterNode: Sendable, Hashable {
    package let id: String
    package private(set) var address: RedisAddress
    /// The id of the node that it replicates; nil for a primary.
    package let primary: String?
    /// Whether the node that reports has not heard from it for too long.
    package let isFailing: Bool
    /// Whether a majority of the primaries agrees on that, so that a replica may take over.
    let hasFailed: Bool
    /// False for a replica with `cluster-replica-no-failover`.
    let mayTakeOver: Bool
    /// If two primaries claim a slot, the one with the higher epoch has it.
    package let epoch: Int
    private let slots: [ClosedRange<Int>]
    /// The slots that it gives away or imports. A node tells them only of itself.
    let openSlots: Set<Int>

    var hasSlots: Bool { !slots.isEmpty }

    package func has(_ slot: Int) -> Bool { slots.contains { $0.contains(slot) } }

    /// Reads all nodes that have an address.
    /// - Parameter asked: The node that reports. A node that has never met another one does not know its address.
    /// - Parameter byName: Whether to prefer announced host names, which certificates contain, to IP addresses.
    package static func list(_ text: String, asked: RedisAddress, byName: Bool = false) -> [ClusterNode] {
        text.split(whereSeparator: \.isNewline).compactMap { ClusterNode($0, asked: asked, byName: byName) }
    }

    /// - Parameter line: `id ip:port@bus[,hostname[,…]] flags primary ping pong epoch link slots…`
    private init?(_ line: Substring, asked: RedisAddress, byName: Bool) {
        let fields: [Substring] = line.split(separator: " ")
        guard fields.count >= 8, let epoch = Int(fields[6]) else { return nil }
        let flags: [Substring] = fields[2].split(separator: ",")
        let names: [Substring] = fields[1].split(separator: ",", omittingEmptySubsequences: false)
        let place: Substring = names[0].prefix { $0 != "@" }
        guard !flags.contains("handshake"), !flags.contains("noaddr"), let colon = place.lastIndex(of: ":"),
            let port = Int(place[colon...].dropFirst())
        else { return nil }
        let host: Substring = byName && names.count > 1 && !names[1].isEmpty ? names[1] : place[..<colon]
        guard !host.isEmpty || flags.contains("myself") else { return nil }
        id = String(fields[0])
        address = host.isEmpty ? asked : .tcp(host: String(host), port: port)
        primary = fields[3] == "-" ? nil : String(fields[3])
        isFailing = flags.contains("fail") || flags.contains("fail?")
        hasFailed = flags.contains("fail")
        mayTakeOver = !flags.contains("nofailover")
        self.epoch = epoch
        // A slot on its way is in brackets, and still belongs to its former node.
        let bracketed: [Substring] = fields.dropFirst(8).filter { $0.hasPrefix("[") }
        openSlots = Set(bracketed.compactMap { Int($0.dropFirst().prefix { $0.isNumber }) })
        slots = fields.dropFirst(8).compactMap { range in
            let ends: [Int] = range.split(separator: "-").compactMap { Int($0) }
            guard !range.hasPrefix("["), let low = ends.first, let high = ends.last, low <= high else { return nil }
            return low...high
        }
    }

    /// Gives the nodes the addresses that the cluster's `cluster-preferred-endpoint-type` wants clients to use.
    /// - Parameter slots: The reply to `CLUSTER SLOTS`: ranges as `[first, last, [endpoint, port, id, …], …]`.
    static func preferring(endpointsIn slots: RedisReply, _ nodes: [ClusterNode], asked: RedisAddress) -> [ClusterNode]
    {
        var entries: [String: [RedisReply]] = [:]
        for entry in (slots.array ?? []).flatMap({ $0.array ?? [] }).compactMap(\.array) where entry.count >= 3 {
            if let id = entry[2].text { entries[id] = entry }
        }
        // The reply lacks nodes without slots or data. Behind a load balancer their own addresses are useless too.
        let hasNoEndpoints: Bool = entries.values.contains { $0[0] == .null }
        return nodes.map { node in
            guard case .tcp(let own, let ownPort) = node.address else { return node }
            let entry: [RedisReply]? = entries[node.id]
            let preferred: String = (hasNoEndpoints ? asked.serverName : entry?[0].text) ?? ""
            let port: Int = entry?[1].integer.map { Int(clamping: $0) } ?? ownPort
            // `?` stands for a missing host name. An IP address is the default, so it does not replace a host name
            // that was chosen for TLS.
            let isAddress: Bool = RedisAddress.tcp(host: preferred, port: port).hostName == nil
            let keepsOwn: Bool =
                ["", "?"].contains(preferred) || isAddress && !hasNoEndpoints && node.address.hostName != nil
            var node: ClusterNode = node
            node.address = .tcp(host: keepsOwn ? own : preferred, port: port)
            return node
        }
    }

    /// Asks one node.
    /// - Throws: `handshakeRefused` if the server belongs to no cluster.
    static func list(askingOn client: RedisClient) async throws(RedisError) -> [ClusterNode] {
        let asked: RedisAddress = client.configuration.address
        do throws(RedisError) {
            let replies: [Result<RedisReply, RedisError>] = try await client.pipeline([
                RedisCommand("CLUSTER", "NODES"), RedisCommand("CLUSTER", "SLOTS"),
            ])
            let nodes: [ClusterNode] = list(
                try replies[0].get().text ?? "", asked: asked, byName: client.configuration.secure)
            // An ACL may forbid the second command, which earlier releases did not need.
            if case .failure(let error) = replies[1], error.code != .server || error.isPassing { throw error }
            return preferring(endpointsIn: (try? replies[1].get()) ?? .null, nodes, asked: asked)
        } catch  where error.code == .server && !error.isPassing {
            let message: String =
                error.message.contains("cluster support disabled")
                ? "it belongs to no Redis Cluster: use redis://" : "CLUSTER NODES was refused: \(error.message)"
            throw RedisError(.handshakeRefused, .notSent, message, server: client.server)
        }
    }
}
