import HoldfastAgents
import HoldfastCrypto
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Facts in the store. ``FactScripts`` describes their keys.
struct StoredFacts: FactStorage {
    let client: RedisClient
    let keys: RQKeys

    /// The beginning of all keys.
    var prefix: String { "\(keys.prefix):hf:facts:" }

    var cipher: StoreCipher { AgentRuns(client, keys: keys).store.first.cipher }

    func get(_ name: String, in namespace: String, at now: WallTime) async throws(DocumentError) -> Fact? {
        try await get([name], in: namespace, at: now).first
    }

    func get(_ names: [String], in namespace: String, at now: WallTime) async throws(DocumentError) -> [Fact] {
        try facts(try await call(FactScripts.get, namespace, now, names.map { RedisArgument($0) }), in: namespace)
    }

    func put(_ write: FactWrite) async throws(DocumentError) -> Int64 {
        let name: String = write.id.name
        let namespace: String = write.id.namespace
        let content: Content = try Content(name, write.text, in: namespace)
        let reply: [RedisReply] =
            try await store(FactScripts.put, namespace, write.time, isRepeatable: write.key != nil) {
                [RedisArgument(name)] + content.arguments($0) + [
                    write.replaced.map { RedisArgument($0) } ?? "", RedisArgument(write.expires?.microseconds ?? 0),
                    RedisArgument(write.owners.map(\.key).joined(separator: " ")),
                    RedisArgument(write.key.map { SHA256.hex(of: $0.utf8) } ?? ""),
                    RedisArgument(SHA256.hex(of: write.digest)), RedisArgument(FactWrite.keyTime.milliseconds),
                ]
            }.array ?? []
        if reply.first?.text == "reused" { throw .reused(key: write.key ?? "") }
        guard reply.first?.text == "ok", let revision = reply.last?.integer else {
            throw .changed(name, to: try fact(name, reply.dropFirst().first, in: namespace))
        }
        return revision
    }

    func delete(_ name: String, in namespace: String, revision: Int64?, at now: WallTime) async throws(DocumentError)
        -> Bool
    {
        let reply: [RedisReply] = try await call(
            FactScripts.delete, namespace, now, [RedisArgument(name), revision.map { RedisArgument($0) } ?? ""],
            isRepeatable: revision != nil)
        if reply.first?.text == "changed" { throw .changed(name, to: try fact(name, reply.last, in: namespace)) }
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
            facts += try self.facts(page, in: namespace)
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

    /// The text of a fact, and the stems under which it is found.
    struct Content {
        private let text: String
        private let namespace: String
        private let stems: Set<String>

        init(_ name: String, _ text: String, in namespace: String) throws(DocumentError) {
            self.text = text
            self.namespace = namespace
            stems = Set(try Stemmer.stems(of: name + "\n" + text))
        }

        /// With keys, the index has a code in place of each stem. It differs between namespaces.
        func arguments(_ sealer: Sealer) -> [RedisArgument] {
            let words: [String] = stems.map { sealer.ring?.code(of: "\($0) \(namespace)") ?? $0 }
            return [
                sealer.seal(Array(text.utf8), for: .fact(in: namespace), as: .binary),
                RedisArgument(words.joined(separator: " ")),
            ]
        }

        /// The words under which the index may have a stem, whichever key has written a fact.
        static func words(for stem: String, in namespace: String, _ sealer: Sealer) -> [String] {
            [stem] + (sealer.ring?.codes(of: "\(stem) \(namespace)") ?? [])
        }
    }

    /// - Parameter pairs: Each has a name and a record.
    func facts(_ pairs: [RedisReply], in namespace: String) throws(DocumentError) -> [Fact] {
        try pairs.map { pair throws(DocumentError) in
            try fact(pair.array?.first?.text ?? "", pair.array?.dropFirst().first, in: namespace)
        }.compactMap(\.self)
    }

    /// The revision, the time of the write, the expiry and the stored text.
    static func fields(of record: RedisReply?) -> [[UInt8]] {
        (record?.bytes ?? []).split(separator: UInt8(ascii: " "), maxSplits: 3, omittingEmptySubsequences: false)
            .map(Array.init)
    }

    private func fact(_ name: String, _ record: RedisReply?, in namespace: String) throws(DocumentError) -> Fact? {
        let fields: [[UInt8]] = Self.fields(of: record)
        let numbers: [Int64] = fields.prefix(3).compactMap { Int64(String(decoding: $0, as: UTF8.self)) }
        guard fields.count == 4, numbers.count == 3 else { return nil }
        let text: [UInt8] = try open(fields[3], for: .fact(in: namespace))
        return Fact(
            name: name, text: String(decoding: text, as: UTF8.self), revision: numbers[0],
            written: WallTime(microseconds: numbers[1]),
            expires: numbers[2] == 0 ? nil : WallTime(microseconds: numbers[2]))
    }

    func open(_ value: [UInt8], for context: EncryptionContext) throws(DocumentError) -> [UInt8] {
        guard SealedForm.binary.keyID(of: value) != nil else { return value }
        do { return try cipher.open(value, for: context, as: .binary) } catch { throw Self.failure(error) }
    }

    /// The keys that cover all that the store has.
    func currentSealer() async throws(DocumentError) -> Sealer {
        do {
            let own: Sealer = try cipher.sealer()
            return own.ring == nil ? own : try await cipher.currentSealer()
        } catch { throw Self.failure(error) }
    }

    /// Runs a script that stores users' data.
    func store(
        _ script: RedisScript, _ namespace: String, _ now: WallTime, isRepeatable: Bool = true,
        _ arguments: (Sealer) -> [RedisArgument]
    ) async throws(DocumentError) -> RedisReply {
        do {
            return try await cipher.writing { sealer throws(RunError) in
                do throws(RedisError) {
                    return try await execute(script, namespace, now, arguments(sealer) + [sealer.keyIDs], isRepeatable)
                } catch { throw .store(error) }
            }
        } catch { throw Self.failure(error) }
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
        do { return try await execute(script, namespace, now, arguments, isRepeatable) } catch {
            throw Self.failure(error)
        }
    }

    private func execute(
        _ script: RedisScript, _ namespace: String, _ now: WallTime, _ arguments: [RedisArgument], _ isRepeatable: Bool
    ) async throws(RedisError) -> RedisReply {
        try await client.run(
            script, keys: [RedisArgument(prefix + "revision")],
            arguments: [RedisArgument(prefix), RedisArgument(namespace), RedisArgument(now.microseconds)] + arguments,
            idempotent: isRepeatable)
    }

    func send(_ command: RedisCommand) async throws(DocumentError) -> RedisReply {
        do { return try await client.send(command.idempotent) } catch { throw Self.failure(error) }
    }

    private static func failure(_ error: RunError) -> DocumentError {
        if let cause = error.redis { return failure(cause) }
        return DocumentError(.storage, "a fact cannot be read: \(EncryptionError.changed)")
    }

    private static func failure(_ error: RedisError) -> DocumentError {
        DocumentError(error.code == .cancelled ? .cancelled : .storage, "the store has the facts, and failed: \(error)")
    }
}
