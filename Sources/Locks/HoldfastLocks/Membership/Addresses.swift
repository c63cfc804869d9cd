import HoldfastRedis

/// The addresses at which each place's voter was found. A server without the cluster's record takes a place only at one
/// of them, so a mistyped address supersedes nobody. A place has several if clients reach it in several ways.
///
/// They protect the cluster's tolerance of failures. The safety of locks rests on the ``Membership`` alone.
struct Addresses: Sendable {
    /// Clients add no more for a place, because forwarded ports may differ each time.
    private static let mostOfPlace: Int = 32

    /// `PLACE ADDRESS`, as the nodes store them.
    private(set) var entries: [String] = []

    init(entries: [String] = []) { self.entries = entries }

    init(listed: [RedisAddress]) { entries = listed.enumerated().map { "\($0.offset) \($0.element)" } }

    /// Those of the voters that `known` lacks.
    init(of voters: [AdmissionRule.Node], beyond known: Addresses) {
        entries = voters.filter { !known[$0.index].contains($0.address) && known[$0.index].count < Self.mostOfPlace }
            .map { "\($0.index) \($0.address)" }
    }

    subscript(place: Int) -> [String] {
        entries.filter { $0.hasPrefix("\(place) ") }.map { String($0.dropFirst("\(place) ".count)) }
    }

    /// - Precondition: There is an entry.
    func addition(_ keys: LockKeys) -> RedisCommand { command("SADD", keys, entries) }

    /// The commands that leave the node's place with its address alone.
    func replacement(by node: AdmissionRule.Node, _ keys: LockKeys) -> [RedisCommand] {
        let own = "\(node.index) \(node.address)"
        return [
            command("SREM", keys, self[node.index].map { "\(node.index) \($0)" } + [own]), command("SADD", keys, [own]),
        ]
    }

    private func command(_ name: String, _ keys: LockKeys, _ entries: [String]) -> RedisCommand {
        RedisCommand(name, arguments: [keys.addresses] + entries.map { RedisArgument($0) }).idempotent
    }
}
