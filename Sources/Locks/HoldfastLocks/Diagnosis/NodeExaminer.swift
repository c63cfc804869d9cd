import HoldfastRedis
import HoldfastRuntime

/// Reads everything from one node that a diagnosis needs, and changes nothing. It ends soon, whatever the other side
/// answers. Facts that could not be read are missing.
struct NodeExaminer: Sendable {
    private static let step = 500
    /// Each step takes about a millisecond of the node's time, so this is about half a second.
    private static let mostSteps = 400
    /// No Redis server reports more keys in one step.
    private static let mostKeys: Int64 = 1 << 30

    let client: RedisClient
    let index: Int
    let keys: LockKeys
    let runtime: any Runtime

    /// - Parameter limit: The longest time for the examination.
    func examine(atMost limit: Duration) async -> NodeFacts {
        await withTaskGroup(of: NodeFacts?.self) { group in
            group.addTask { await examine() }
            group.addTask {
                // If the sleep is cancelled, the examination is done.
                try? await runtime.sleep(for: limit)
                return nil
            }
            let first = await group.next() ?? nil
            group.cancelAll()
            if let first { return first }
            var facts = NodeFacts(index: index, configuration: client.configuration)
            facts.failure = RedisError(
                .timedOut, .answered, "it answers too slowly: not examined within \(limit)", server: client.server)
            return facts
        }
    }

    private func examine() async -> NodeFacts {
        var facts = NodeFacts(index: index, configuration: client.configuration)
        let began = runtime.now
        do throws(RedisError) { facts.server = try await client.ready() } catch {
            facts.failure = error
            return facts
        }
        do throws(RedisError) {
            try await readClock(&facts)
            try await readInfo(&facts)
            try await readSettings(&facts)
            try await readRecord(&facts)
            facts.evictionHazard = await client.evictionHazard()
            facts.syncsEveryWrite = await client.syncsEveryWrite()
            facts.ownName = await client.ownName()
            if facts.record?.hasLineage == false {
                facts.isUsedOtherwise = await client.isUsedOtherwise(keys, name: facts.ownName)
            }
            try await tryScripts(&facts)
            if facts.scriptFailure == nil { try await count(&facts) }
            try await readClock(&facts)
        } catch {
            facts.interruption = error
        }
        // The uptime before the first question, as the admission rule needs it.
        facts.server?.uptime -= began.duration(to: runtime.now)
        return facts
    }

    /// The reply; nil if the server refuses the command. Any other error ends the examination.
    private func ask(_ name: String, _ arguments: RedisArgument...) async throws(RedisError) -> RedisReply? {
        do throws(RedisError) {
            return try await client.send(RedisCommand(name, arguments: arguments).idempotent)
        } catch  where error.code == .server {
            return nil
        }
    }

    private func readClock(_ facts: inout NodeFacts) async throws(RedisError) {
        var best: NodeFacts.Clock?
        for _ in 0..<3 {
            let sent = runtime.now
            let wall = runtime.wallTime
            let reply = try await ask("TIME")
            let took = sent.duration(to: runtime.now)
            facts.roundTrips.append(took)
            guard let time = reply?.time else { continue }
            let ahead = Duration.microseconds(time.microseconds - wall.microseconds) - took / 2
            if best.map({ took / 2 < $0.uncertainty }) ?? true { best = .init(ahead: ahead, uncertainty: took / 2) }
        }
        if let best { facts.clocks.append(best) }
    }

    private func readInfo(_ facts: inout NodeFacts) async throws(RedisError) {
        for section in ["server", "memory", "persistence", "replication"] {
            guard let text = try await ask("INFO", RedisArgument(section))?.text else { continue }
            facts.info.merge(ServerInfo.fields(of: text)) { $1 }
            if section == "server", let fresh = ServerInfo(info: text) { facts.server = fresh }
        }
    }

    private func readSettings(_ facts: inout NodeFacts) async throws(RedisError) {
        var settings: [String: String] = [:]
        for name in [
            "appendonly", "appendfsync", "no-appendfsync-on-rewrite", "save", "maxmemory-policy", "protected-mode",
            "bind",
        ] {
            guard let pair = try await ask("CONFIG", "GET", RedisArgument(name))?.array, pair.count == 2 else {
                continue
            }
            settings[name] = pair[1].text
        }
        facts.settings = settings.isEmpty ? nil : settings
    }

    private func readRecord(_ facts: inout NodeFacts) async throws(RedisError) {
        do throws(RedisError) {
            let record = try await NodeRecord.read(client, keys)
            facts.record = record
            facts.isRecordDamaged = record.isDamaged
        } catch  where error.code == .server && !error.isPassing {
            facts.recordFailure = error
        }
    }

    private func tryScripts(_ facts: inout NodeFacts) async throws(RedisError) {
        // The script only checks permissions for these keys, and writes nothing.
        let name: RedisArgument = "\(keys.ownerPrefix)doctor"
        let digest: String
        do throws(RedisError) {
            let reply = try await client.run(
                LockScripts.permissions, keys: [name, "\(keys.counterPrefix)doctor", keys.node],
                arguments: ["\(keys.prefix)released:doctor"], idempotent: true)
            facts.denied = (reply.array ?? []).compactMap(\.text)
            // Clients load their scripts, and call them by digest.
            let load: RedisCommand = RedisCommand("SCRIPT", "LOAD", RedisArgument(LockScripts.trialWrite.source))
            digest = try await client.send(load.idempotent).text ?? ""
        } catch  where error.code == .server && !error.isPassing {
            facts.scriptFailure = error
            return
        }
        do throws(RedisError) {
            try await client.send(RedisCommand("EVALSHA", RedisArgument(digest), 1, "\(keys.prefix)doctor").idempotent)
        } catch  where error.code == .server {
            if error.message.lowercased().contains("'evalsha'") {
                facts.scriptFailure = error
            } else {
                facts.writeFailure = error
            }
        }
    }

    private func count(_ facts: inout NodeFacts) async throws(RedisError) {
        var census = NodeFacts.Census()
        var cursor = "0"
        var steps = 0
        repeat {
            let reply: RedisReply
            do throws(RedisError) {
                let arguments = LockScripts.Census.arguments {
                    switch $0 {
                    case .cursor: RedisArgument(cursor)
                    case .pattern: RedisArgument(LockKeys.pattern(keys.prefix))
                    case .count: RedisArgument(Self.step)
                    case .ownerPrefix: RedisArgument(keys.ownerPrefix)
                    case .counterPrefix: RedisArgument(keys.counterPrefix)
                    }
                }
                reply = try await client.run(LockScripts.census, keys: [], arguments: arguments, idempotent: true)
            } catch  where error.code == .server {
                facts.censusFailure = error
                return
            }
            guard let fields = reply.array, fields.count == 4, let next = fields[0].text,
                let locks = fields[1].integer, let counters = fields[2].integer, let odd = fields[3].array,
                (0...Self.mostKeys).contains(locks), (0...Self.mostKeys).contains(counters)
            else { return }
            census.locks += Int(locks)
            census.counters += Int(counters)
            for place in stride(from: 0, to: odd.count - 1, by: 2) where census.odd.count < 20 {
                census.odd.append(.init(key: odd[place].text ?? "", what: odd[place + 1].text ?? ""))
            }
            cursor = next
            steps += 1
        } while cursor != "0" && steps < Self.mostSteps
        census.isComplete = cursor == "0"
        facts.census = census
    }
}
