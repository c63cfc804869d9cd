import HoldfastRedis

/// Reads who waits for locks.
struct LineReader: Sendable {
    /// The largest number of tickets that are read of one line.
    static let mostTickets: Int = 1000

    let clients: NodeClients
    let keys: LockKeys

    private struct Entry: Hashable {
        /// The place of the line among those that were read: two for each name.
        var line: Int
        var ticket: LockTicket
    }

    /// The waiters that most of the answering nodes know. Others are just coming or going.
    /// - Parameter skipping: The nodes not to ask.
    func waiters(for names: [LockName], skipping: NodeSet) async -> [WaitingClient] {
        let lines = names.flatMap { [keys.owner($0), keys.slots(of: $0)] }
        let replies = await clients.onAll { node, client throws(RedisError) -> [RedisReply]? in
            if skipping.contains(node) { return nil }
            return try await client.run(
                LockScripts.inspectLines, keys: lines, arguments: [RedisArgument(Self.mostTickets)], idempotent: true
            ).array
        }.compactMap { try? $0.get() }
        var sightings: [Entry: [(rank: Int64, waited: Int64)]] = [:]
        for fields in replies.joined().compactMap(\.array) where fields.count == 4 {
            guard let place = fields[0].integer, let text = fields[1].text, let rank = fields[2].integer,
                let waited = fields[3].integer
            else { continue }
            sightings[Entry(line: Int(place) - 1, ticket: LockTicket(text: text)), default: []].append((rank, waited))
        }
        let known = sightings.filter { $0.value.count * 2 > replies.count }.sorted {
            ($0.key.line, $0.value[0].rank, $0.key.ticket.text) < ($1.key.line, $1.value[0].rank, $1.key.ticket.text)
        }
        var lengths: [Int: Int] = [:]
        return known.map { entry, seen in
            lengths[entry.line, default: 0] += 1
            return WaitingClient(
                name: names[entry.line / 2], wantsSlot: entry.line % 2 == 1, position: lengths[entry.line, default: 0],
                label: entry.ticket.label, mode: entry.ticket.mode,
                waited: .milliseconds(max(0, seen.map(\.waited).sorted()[seen.count / 2])))
        }
    }
}
