package import HoldfastCrypto
import HoldfastJobs
package import HoldfastRedis

/// Encrypts what this process writes to one partition, and decrypts what it reads there.
///
/// `P:hf:encryption` has the ids of the keys that have written to the store, the newest last. Each script that stores
/// users' data refuses a writer that lacks the newest of them, so no process can add clear text by mistake, or values
/// that the others cannot read.
package struct StoreCipher: Sendable {
    private static let refusalWord: String = "HFKEYS"

    private let store: RunStore
    private let source: KeySource
    /// The key of the local cluster, if ``withLocalKey()`` has found one.
    private var local: KeySource = KeySource(nil)

    init(_ store: RunStore) {
        self.store = store
        source = KeySource(store.whole.configuration.encryptionKeys)
    }

    /// Lua: ends a script for ``writing(_:)`` unless the writer has the store's keys.
    /// It takes ``Sealer/keyIDs`` from the end of ARGV.
    /// - Parameter key: An expression for the name of the store's record.
    package static func guardLua(key: String = "$prefix .. $runTail.encryption") -> String {
        """
        do
          local own, recorded = table.remove(ARGV), redis.call('GET', \(key)) or ''
          local function has(list, other) return other ~= '' and string.find(list, string.sub(other, -8), 1, true) end
          if own ~= recorded and not (has(own, recorded) and has(recorded, own)) then
            return redis.error_reply('\(refusalWord) the store has other keys')
          end
        end

        """
    }

    /// The keys of this process, as it has last read them.
    package func sealer() throws(RunError) -> Sealer {
        do { return Sealer(ring: try source.ring()) } catch { throw failure(error) }
    }

    /// Runs a script with ``guardLua(key:)``. If the script refuses the keys, this brings the process or the store
    /// up to date, and runs it again.
    package func writing(
        isolation: isolated (any Actor)? = #isolation, _ body: (Sealer) async throws(RunError) -> RedisReply
    ) async throws(RunError) -> RedisReply {
        var sealer: Sealer = try sealer()
        while true {
            do { return try await body(sealer) } catch {
                guard error.redis?.serverPrefix == Self.refusalWord else { throw error }
            }
            sealer = try await recordKeys()
        }
    }

    /// Like ``sealer()``, but reads the keys again if the store has a newer one. It changes nothing.
    package func currentSealer() async throws(RunError) -> Sealer {
        let sealer: Sealer = try sealer()
        guard let id = try await recordedKeyIDs().last, sealer.ring?.ids.contains(id) != true else { return sealer }
        do { return Sealer(ring: try source.reloadedRing()) } catch { throw failure(error) }
    }

    /// The ids of the keys that have written to the store, the newest last. Empty if it is not encrypted.
    package func recordedKeyIDs() async throws(RunError) -> [String] {
        let reply: RedisReply = try await store.send(RedisCommand("GET", "\(store.keys.prefix):hf:encryption"))
        return (reply.text ?? "").split(separator: " ").map(String.init)
    }

    /// Reads the keys again, and records the newest one in a store that has none yet.
    /// - Parameter replacing: Whether it also replaces the store's key. Only an operator knows when all processes have
    ///   the new one, and a worker that lacks it could not record the results of its running calls.
    /// - Throws: `store` if they lack the key that the store has recorded last.
    package func recordKeys(replacing: Bool = false) async throws(RunError) -> Sealer {
        let sealer: Sealer
        do { sealer = Sealer(ring: try source.reloadedRing()) } catch { throw failure(error) }
        let recorded: [String] = try await recordedKeyIDs()
        let isNew: Bool = sealer.ring.map { !recorded.contains($0.newestID) } ?? false
        if isNew, !replacing, let ring = sealer.ring, let id = recorded.last,
            let active = source.limit(ring, upTo: id)
        {
            return Sealer(ring: active)
        }
        if let id = try await store.call(Self.record, [sealer.keyIDs]).text {
            throw failure(.missingKey(id: id, hasOthers: sealer.ring != nil))
        }
        if isNew, replacing { Audit.record(.activateKey, run: nil, ["key": sealer.ring?.newestID ?? ""]) }
        // A partition that is away learns it from its next writer with keys.
        for other in store.installation.partitions.all where other.index != store.index && sealer.ring != nil {
            _ = try? await OutagePolicy.failFast.apply { try await other.call(Self.record, [sealer.keyIDs]) }
        }
        return sealer
    }

    /// - Throws: `store` if this process lacks the key; `damaged` if the value was changed.
    package func open(_ value: [UInt8], for context: EncryptionContext, as form: SealedForm) throws(RunError) -> [UInt8]
    {
        do {
            let isLocal: Bool = try local.ring().map { $0.newestID == form.keyID(of: value) } ?? false
            return try (isLocal ? local : source).open(value, for: context, as: form)
        } catch { throw failure(error) }
    }

    /// A cipher that also opens the secrets which were stored with the key of a local cluster.
    package func withLocalKey() async throws(RunError) -> StoreCipher {
        let reply: RedisReply
        do { reply = try await store.send(RedisCommand("CONFIG", "GET", "dir")) } catch {
            // A managed service refuses the command, and is no local cluster.
            guard error.redis?.serverPrefix != nil else { throw error }
            return self
        }
        guard let data = reply.fields["dir"] else { return self }
        // Each server of a local cluster keeps its data in MEMBER/data.
        let file = KeySource("\(data)/../../\(RedisConfiguration.localKeyFile)")
        var cipher: StoreCipher = self
        if (try? file.reloadedRing()) != nil { cipher.local = file }
        return cipher
    }

    /// The key for these secrets if this process has no keys of its own. Nil if it has some, or nothing needs one.
    /// - Throws: `store` if the secrets could only be stored in clear.
    func localKey(for secrets: [String: String]) async throws(RunError) -> KeyRing? {
        guard !secrets.isEmpty, try sealer().ring == nil else { return nil }
        let cipher: StoreCipher = try await withLocalKey()
        if let ring = try? cipher.local.ring() { return ring }
        throw failure(
            .badSetting(
                "secrets are only stored encrypted, and this process has no key: make one with 'openssl rand -hex 32', "
                    + "and give it to all processes of this store in \(KeySource.variable)"))
    }

    /// Decrypts the secrets of a run with the keys of this process, or else with that of the local cluster.
    func open(secrets stored: [UInt8]) async throws(RunError) -> [UInt8] {
        if let clear = try? open(stored, for: .secrets, as: .text) { return clear }
        return try await withLocalKey().open(stored, for: .secrets, as: .text)
    }

    /// The data of a journal's entry, in clear.
    func open(entry data: [UInt8], _ kind: String, of run: String) throws(RunError) -> [UInt8] {
        guard let sealed = Sealer.sealedPart(of: data) else { return data }
        return try open(sealed, for: .entry(kind, of: run), as: .text)
    }

    private func failure(_ cause: EncryptionError) -> RunError {
        if cause == .changed { return .damaged(cause.description) }
        var error = RedisError(.invalidConfiguration, .notSent, cause.description, server: store.client.server)
        error.source = .encryption
        return .store(error)
    }

    static let record: RedisScript = RedisScript(
        ofRuns: "agent.keys", parameters: "keyIDs",
        contract: """
            Adds a writer's newest key to the store's record.

            - ARGV: prefix; the ids of the writer's keys.
            - Returns: the id of the store's newest key if the writer lacks it; else nothing.
            Atomic: of two processes with different keys, only one can begin.
            """,
        """
        local key = $prefix .. $runTail.encryption
        local recorded, newest = redis.call('GET', key) or '', string.sub($arg.keyIDs, -8)
        local last = string.sub(recorded, -8)
        if not string.find($arg.keyIDs, last, 1, true) then return last end
        if not string.find(recorded, newest, 1, true) then
          redis.call('SET', key, recorded == '' and newest or recorded .. ' ' .. newest)
        end
        """)
}

extension RunStore {
    package var cipher: StoreCipher { StoreCipher(self) }

    /// Runs a script that begins with ``ArchiveGate/lua`` and ``StoreCipher/guardLua(key:)``.
    package func write(
        _ script: RedisScript, isIdempotent: Bool = true, _ arguments: (Sealer) -> [RedisArgument],
        answering: ((ArchiveKind, ArchivedItem) -> RedisReply?)? = nil
    ) async throws(RunError) -> RedisReply {
        try await cipher.writing { sealer throws(RunError) in
            try await callGated(
                script, arguments(sealer) + [sealer.keyIDs], isIdempotent: isIdempotent, answering: answering)
        }
    }
}
