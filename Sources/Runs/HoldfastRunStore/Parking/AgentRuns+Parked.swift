import HoldfastRedis
package import HoldfastRuntime

/// The runs of one name that are parked at the same obstacle.
package struct ParkedRuns: Sendable {
    package let name: String
    package let obstacle: Obstacle
    package var count: Int = 0
    /// The first of them, with the times at which they were parked. The oldest comes first.
    package var first: [(id: String, since: WallTime)] = []

    /// For how many seconds the oldest has been parked.
    package func age(at now: WallTime) -> Double { first.first.map { max(0, now.seconds - $0.since.seconds) } ?? 0 }

    /// Names the obstacle for people.
    package var cause: String {
        switch obstacle.kind {
        case .outage: obstacle.tool.isEmpty ? "the model does not answer" : "\(obstacle.tool) waits for a server"
        case .code: "the code fails or does not fit"
        case .hold: "a switch holds \(obstacle.tool)"
        }
    }
}

extension AgentRuns {
    /// The parked runs of ``queue``.
    /// - Parameter listing: How many runs of each group to put into ``ParkedRuns/first``.
    package func parked(listing most: Int = 1, named name: String = "") async throws(RunError) -> [ParkedRuns] {
        let arguments = ParkingScripts.List.arguments {
            switch $0 {
            case .home: RedisArgument(queue.text)
            case .only: RedisArgument(name)
            case .most: RedisArgument(most)
            }
        }
        let replies: [RedisReply] = try await store.partitions.gather { part throws(RunError) in
            try await part.call(ParkingScripts.list, arguments)
        }
        var groups: [[String]: ParkedRuns] = [:]
        for row in replies.flatMap({ $0.array ?? [] }).compactMap(\.array) where row.count == 5 {
            let key = row.prefix(3).map { $0.text ?? "" }
            guard let kind = Obstacle.Kind(rawValue: key[0]) else { continue }
            var group = groups[key] ?? ParkedRuns(name: key[1], obstacle: Obstacle(kind, tool: key[2]))
            group.count += Int(row[3].integer ?? 0)
            for (id, time) in ArchivedItem.pairs(row[4].array ?? []) {
                group.first.append((id, WallTime(microseconds: (time.text.flatMap { Int64($0) } ?? 0) * 1000)))
            }
            group.first = Array(group.first.sorted { $0.since < $1.since }.prefix(most))
            groups[key] = group
        }
        return groups.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    }

    /// The error that a parked run has met last. Nil if the run has just gone on.
    package func reason(ofParked run: String) async throws(RunError) -> String? {
        if let reason = try await misfit(of: run) { return reason }
        if let reason = try await obstacle(of: run) { return reason }
        guard case .waiting(let reason, _)? = try await newest(of: run, limit: 1).last?.event else { return nil }
        return reason
    }
}
