import HoldfastRedis
package import HoldfastRuntime

/// The runs of one name that wait for other code or for an operator.
package struct ParkedRuns: Sendable {
    package let name: String
    package var count: Int
    /// The first of them, with the times at which they were parked. The oldest comes first.
    package var first: [(id: String, since: WallTime)]
}

extension AgentRuns {
    /// The parked runs of ``queue``, by name.
    /// - Parameter listing: How many runs of each name to put into ``ParkedRuns/first``.
    package func parked(listing most: Int = 1, named name: String = "") async throws(RunError) -> [ParkedRuns] {
        let arguments = Parked.arguments {
            switch $0 {
            case .home: RedisArgument(queue.text)
            case .only: RedisArgument(name)
            case .most: RedisArgument(most)
            }
        }
        let replies: [RedisReply] = try await store.partitions.gather { part throws(RunError) in
            try await part.call(Self.parkedScript, arguments)
        }
        var groups: [String: ParkedRuns] = [:]
        for route in replies.flatMap({ $0.array ?? [] }).compactMap(\.array) where route.count == 3 {
            let name = route[0].text ?? ""
            var group = groups[name] ?? ParkedRuns(name: name, count: 0, first: [])
            group.count += Int(route[1].integer ?? 0)
            for (id, time) in ArchivedItem.pairs(route[2].array ?? []) {
                group.first.append((id, WallTime(microseconds: (time.integer ?? 0) * 1000)))
            }
            group.first = Array(group.first.sorted { $0.since < $1.since }.prefix(most))
            groups[name] = group
        }
        return groups.values.sorted { $0.name < $1.name }
    }

    private enum Parked: String, ScriptParameter {
        /// The queue of the workers.
        case home
        /// The name of the runs, or '' for all.
        case only
        case most
    }

    /// Reads the subqueues of ``UnfitRoute``.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; ``Parked``.
    /// - Returns: `{name, count, {id, milliseconds, …}}` for each that has runs.
    static let parkedScript = RedisScript(
        name: "agent.parked",
        RunLua.prelude + """
            \(Parked.lua)
            local all, found = call('HGETALL', routes(home)), {}
            for at = 1, #all, 2 do
              local name = string.byte(all[at]) == 10 and cjson.decode(all[at])[1]
              local list, first = P .. ':queue:' .. all[at + 1], {}
              local count = name and (only == '' or only == name) and call('LLEN', list) or 0
              for _, job in ipairs(count > 0 and call('LRANGE', list, 0, most - 1) or {}) do
                local id = (decode(field(P .. ':job:' .. job, 'data'))[4] or {}).run
                if id then
                  first[#first + 1] = id
                  first[#first + 1] = tonumber(field(run(id), 'updated')) or MS
                end
              end
              if count > 0 then found[#found + 1] = { name, count, first } end
            end
            return found
            """)
}
