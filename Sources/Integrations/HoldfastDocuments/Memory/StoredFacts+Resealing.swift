package import HoldfastAgents
import HoldfastCrypto
import HoldfastRedis
import HoldfastRuntime

extension AgentRuns {
    /// One pass over the facts in the store. A search computes the vectors of those that it rewrites again.
    package func resealFacts(with resealer: Resealer) async throws(DocumentError) {
        let facts: StoredFacts = StoredFacts(client: client, keys: keys)
        let namespaces: RedisReply = try await facts.send(RedisCommand("SMEMBERS", "\(facts.prefix)namespaces"))
        for namespace in (namespaces.array ?? []).compactMap(\.text) { try await facts.reseal(namespace, resealer) }
    }
}

extension StoredFacts {
    fileprivate func reseal(_ namespace: String, _ resealer: Resealer) async throws(DocumentError) {
        var cursor: String = "0"
        repeat {
            let scan: RedisCommand = RedisCommand("HSCAN", "\(prefix)texts:\(namespace)", "\(cursor)", "COUNT", 100)
            let page: [RedisReply] = try await send(scan).array ?? []
            cursor = page.first?.text ?? "0"
            let pairs: [RedisReply] = page.last?.array ?? []
            var changes: [RedisArgument] = []
            for place in stride(from: 0, to: pairs.count - 1, by: 2) {
                let fields: [[UInt8]] = Self.fields(of: pairs[place + 1])
                guard let name = pairs[place].text, fields.count == 4,
                    let text = resealer.outdated(fields[3], for: .fact(in: namespace), as: .binary)
                else { continue }
                let content: Content = try Content(name, String(decoding: text, as: UTF8.self), in: namespace)
                changes += [RedisArgument(name), RedisArgument(fields[0])] + content.arguments(resealer.sealer)
            }
            if !changes.isEmpty { _ = try await run(FactScripts.reseal, namespace, client.runtime.wallTime, changes) }
        } while cursor != "0"
    }
}
