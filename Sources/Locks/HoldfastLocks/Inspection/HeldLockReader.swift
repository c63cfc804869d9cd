import HoldfastRedis
import HoldfastValues

/// Reads the locks that the nodes hold, in two passes over all nodes. The first finds the names, the second reads what
/// each node has for all these names.
struct HeldLockReader: Sendable {
    /// How many keys one call of SCAN looks at, and how many names one call of the script reads.
    private static let step = 500

    let clients: NodeClients
    let keys: LockKeys

    /// - Parameter limit: The largest number of names to read.
    func read(limit: Int) async -> HeldLocks {
        let found = await clients.onAll { _, client throws(RedisError) in
            try await findNames(client, limit)
        }
        let union = Set(found.flatMap { (try? $0.get().names) ?? [] })
        var held = await look(at: Array(union.sorted().prefix(limit)))
        for (node, found) in found.enumerated() {
            held.nodes[node].failure = Self.failure(found) ?? held.nodes[node].failure
        }
        held.isComplete = union.count <= limit && !found.contains { (try? $0.get().isComplete) == false }
        return held
    }

    /// The second pass, for these names. The nodes are asked for some of them at a time, so that no more than that is
    /// kept twice.
    func look(at names: [LockName], withWaiters: Bool = true) async -> HeldLocks {
        var waiters: [WaitingClient] = []
        var locks: [HeldLock] = []
        var failures = [RedisError?](repeating: nil, count: clients.all.count)
        for start in stride(from: 0, to: names.count, by: Self.step) {
            let page = Array(names[start..<min(start + Self.step, names.count)])
            // A node that has failed is not asked again: each question could take as long as its timeout.
            let failed = failures.map { $0 != nil }
            let looks = await clients.onAll { node, client throws(RedisError) in
                failed[node] ? [] : try await look(client, page)
            }
            for (node, look) in looks.enumerated() { failures[node] = failures[node] ?? Self.failure(look) }
            locks += merge(page, looks.map { (try? $0.get()) ?? [] })
            guard withWaiters else { continue }
            waiters += await LineReader(clients: clients, keys: keys).waiters(
                for: page, skipping: NodeSet(failures.indices.filter { failures[$0] != nil }))
        }
        return HeldLocks(
            locks: locks, waiters: waiters,
            nodes: zip(clients.all, failures).map { .init(server: $0.server, failure: $1) },
            isComplete: true)
    }

    /// - Parameter sightings: What each node has for these names.
    private func merge(_ names: [LockName], _ sightings: [[Sighting]]) -> [HeldLock] {
        var holdings: [LockName: [Owner: [HeldLock.Holding]]] = [:]
        for (node, sightings) in sightings.enumerated() {
            for sighting in sightings {
                let owner = Owner(value: sighting.owner, mode: sighting.mode)
                holdings[sighting.name, default: [:]][owner, default: []].append(
                    .init(node: node, counter: sighting.counter, remaining: sighting.remaining))
            }
        }
        let majority = Quorum(nodes: clients.all.count).majority
        return names.flatMap { name in
            (holdings[name] ?? [:]).sorted { $0.key.value < $1.key.value }.map {
                HeldLock(
                    name: name, owner: $0.key.value, mode: $0.key.mode, holdings: $0.value, majority: majority)
            }
        }
    }

    private func findNames(
        _ client: RedisClient, _ limit: Int
    ) async throws(RedisError) -> (names: Set<LockName>, isComplete: Bool) {
        let prefix = keys.ownerPrefix
        let pattern = LockKeys.pattern(prefix)
        var names: Set<LockName> = []
        var cursor = "0"
        repeat {
            let scan = RedisCommand(
                "SCAN", RedisArgument(cursor), "MATCH", RedisArgument(pattern), "COUNT", RedisArgument(Self.step))
            guard let reply = try await client.send(scan.idempotent).array, reply.count == 2,
                let next = reply[0].text, let keys = reply[1].array
            else { throw RedisError(.unexpectedReply, .answered, "not SCAN's reply", server: client.server) }
            for key in keys {
                if let name = LockKeys.name(in: key, after: prefix, orLine: true) { names.insert(name) }
            }
            cursor = next
        } while cursor != "0" && names.count <= limit
        return (names, cursor == "0")
    }

    private struct Owner: Hashable {
        var value: String
        var mode: LockMode
    }

    private struct Sighting: Sendable {
        var name: LockName
        var owner: String
        var mode: LockMode
        var counter: FencingToken?
        var remaining: Duration?
    }

    private func look(_ client: RedisClient, _ names: [LockName]) async throws(RedisError) -> [Sighting] {
        let reply = try await client.run(
            LockScripts.inspect, keys: names.flatMap { [keys.owner($0), keys.counter($0)] }, idempotent: true)
        var sightings: [Sighting] = []
        for entry in reply.array ?? [] {
            guard let fields = entry.array, fields.count == 5, let place = fields[0].integer,
                let owner = fields[1].text, let left = fields[2].integer
            else { throw RedisError(.unexpectedReply, .answered, "not the script's reply", server: client.server) }
            sightings.append(
                Sighting(
                    name: names[Int(place - 1) / 2], owner: owner,
                    mode: fields[4].integer == 1 ? .shared : .exclusive,
                    counter: fields[3].integer.map { FencingToken(rawValue: $0) },
                    remaining: left >= 0 ? .milliseconds(left) : nil))
        }
        return sightings
    }

    private static func failure<Value>(_ result: Result<Value, RedisError>) -> RedisError? {
        if case .failure(let error) = result { error } else { nil }
    }
}
