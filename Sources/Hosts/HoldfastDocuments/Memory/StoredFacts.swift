import HoldfastAgents
import HoldfastDigest
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Facts in the store. ``FactScripts`` describes their keys.
struct StoredFacts: FactStorage {
    let client: RedisClient
    let keys: RQKeys

    /// The beginning of all keys.
    var prefix: String { "\(keys.prefix):hf:facts:" }

    func get(_ name: String, in namespace: String, at now: WallTime) async throws(DocumentError) -> Fact? {
        try await get([name], in: namespace, at: now).first
    }

    func get(_ names: [String], in namespace: String, at now: WallTime) async throws(DocumentError) -> [Fact] {
        try await call(FactScripts.get, namespace, now, names.map { RedisArgument($0) }).compactMap(Self.fact)
    }

    func put(_ write: FactWrite) async throws(DocumentError) -> Int64 {
        let name: String = write.id.name
        let reply: [RedisReply] = try await call(
            FactScripts.put, write.id.namespace, write.time,
            [
                RedisArgument(name), RedisArgument(write.text), try Self.stems(name, write.text),
                write.replaced.map { RedisArgument($0) } ?? "", RedisArgument(write.expires?.microseconds ?? 0),
                RedisArgument(write.owners.map(\.key).joined(separator: " ")),
                RedisArgument(write.key.map { SHA256.hex(of: $0.utf8) } ?? ""),
                RedisArgument(SHA256.hex(of: write.digest)), RedisArgument(FactWrite.keyTime.milliseconds),
            ], isRepeatable: write.key != nil)
        if reply.first?.text == "reused" { throw .reused(key: write.key ?? "") }
        guard reply.first?.text == "ok", let revision = reply.last?.integer else {
            throw .changed(name, to: Self.fact(name, reply.dropFirst().first))
        }
        return revision
    }

    func delete(_ name: String, in namespace: String, revision: Int64?, at now: WallTime) async throws(DocumentError)
        -> Bool
    {
        let reply: [RedisReply] = try await call(
            FactScripts.delete, namespace, now, [RedisArgument(name), revision.map { RedisArgument($0) } ?? ""],
            isRepeatable: revision != nil)
        if reply.first?.text == "changed" { throw .changed(name, to: Self.fact(name, reply.last)) }
        return reply.first?.text == "ok"
    }

    func list(_ namespace: String, after name: String, limit: Int, at now: WallTime) async throws(DocumentError)
        -> [Fact]
    {
        var (facts, last): ([Fact], String) = ([], name)
        while facts.count < limit {
            let wanted: Int = limit - facts.count
            let page: [RedisReply] = try await call(
                FactScripts.page, namespace, now, [RedisArgument(last), RedisArgument(wanted), ""])
            facts += page.compactMap(Self.fact)
            guard page.count == wanted, let end = page.last?.array?.first?.text else { break }
            last = end
        }
        return facts
    }

    func namespaces(at now: WallTime) async throws(DocumentError) -> [String] {
        while true {
            guard let names = try await run(FactScripts.namespaces, "", now, []).array else { continue }
            return names.compactMap(\.text).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        }
    }

    func erase(_ owner: RunOwner, namespaces: [String]) async throws(DocumentError) -> Set<FactID> {
        var erased: Set<FactID> = []
        for (namespace, key) in [("", owner.key)] + namespaces.map({ ($0, "") }) {
            while true {
                let batch: [RedisReply] = try await call(
                    FactScripts.erase, namespace, client.runtime.wallTime, [RedisArgument(key)])
                if batch.isEmpty { break }
                erased.formUnion(
                    batch.map { FactID(namespace: $0.array?.first?.text ?? "", name: $0.array?.last?.text ?? "") })
            }
        }
        return erased
    }

    // MARK: -

    /// The stems under which a fact is found, each once.
    static func stems(_ name: String, _ text: String) throws(DocumentError) -> RedisArgument {
        RedisArgument(Set(try Stemmer.stems(of: name + "\n" + text)).joined(separator: " "))
    }

    /// - Parameter pair: A name and a record.
    static func fact(_ pair: RedisReply) -> Fact? {
        pair.array?.first?.text.flatMap { fact($0, pair.array?.dropFirst().first) }
    }

    private static func fact(_ name: String, _ record: RedisReply?) -> Fact? {
        let fields: [String] = (record?.bytes ?? [])
            .split(separator: UInt8(ascii: " "), maxSplits: 3, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard fields.count == 4, let revision = Int64(fields[0]), let written = Int64(fields[1]),
            let expires = Int64(fields[2])
        else { return nil }
        return Fact(
            name: name, text: fields[3], revision: revision, written: WallTime(microseconds: written),
            expires: expires == 0 ? nil : WallTime(microseconds: expires))
    }

    /// Runs a script that answers with a list.
    func call(
        _ script: RedisScript, _ namespace: String, _ now: WallTime, _ arguments: [RedisArgument],
        isRepeatable: Bool = true
    ) async throws(DocumentError) -> [RedisReply] {
        try await run(script, namespace, now, arguments, isRepeatable: isRepeatable).array ?? []
    }

    func run(
        _ script: RedisScript, _ namespace: String, _ now: WallTime, _ arguments: [RedisArgument],
        isRepeatable: Bool = true
    ) async throws(DocumentError) -> RedisReply {
        do {
            return try await client.run(
                script, keys: [RedisArgument(prefix + "revision")],
                arguments: [RedisArgument(prefix), RedisArgument(namespace), RedisArgument(now.microseconds)]
                    + arguments,
                idempotent: isRepeatable)
        } catch { throw Self.failure(error) }
    }

    func send(_ command: RedisCommand) async throws(DocumentError) -> RedisReply {
        do { return try await client.send(command.idempotent) } catch { throw Self.failure(error) }
    }

    private static func failure(_ error: RedisError) -> DocumentError {
        DocumentError(error.code == .cancelled ? .cancelled : .storage, "the store has the facts, and failed: \(error)")
    }
}
