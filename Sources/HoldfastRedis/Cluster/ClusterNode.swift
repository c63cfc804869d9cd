/// A node of a Redis Cluster, as a line of `CLUSTER NODES` or of a node's `nodes.conf` describes it.
package struct ClusterNode: Sendable, Hashable {
    package let id: String
    package let address: RedisAddress
    /// The id of the node that it replicates; nil for a primary.
    package let primary: String?
    /// Whether the node that reports has not heard from it for too long.
    package let isFailing: Bool
    /// Whether a majority of the primaries agrees on that, so that a replica may take over.
    let hasFailed: Bool
    /// If two primaries claim a slot, the one with the higher epoch has it.
    package let epoch: Int
    private let slots: [ClosedRange<Int>]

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
        self.epoch = epoch
        // A slot on its way is in brackets, and still belongs to its former node.
        slots = fields.dropFirst(8).compactMap { range in
            let ends: [Int] = range.split(separator: "-").compactMap { Int($0) }
            guard !range.hasPrefix("["), let low = ends.first, let high = ends.last, low <= high else { return nil }
            return low...high
        }
    }

    /// Asks one node.
    /// - Throws: `handshakeRefused` if the server belongs to no cluster.
    static func list(askingOn client: RedisClient) async throws(RedisError) -> [ClusterNode] {
        do {
            let text: String = try await client.send(RedisCommand("CLUSTER", "NODES")).text ?? ""
            return list(text, asked: client.configuration.address, byName: client.configuration.secure)
        } catch  where error.code == .server && !error.isPassing {
            let message: String =
                error.message.contains("cluster support disabled")
                ? "it belongs to no Redis Cluster: use redis://" : "CLUSTER NODES was refused: \(error.message)"
            throw RedisError(.handshakeRefused, .notSent, message, server: client.server)
        }
    }
}
