import HoldfastCrypto
import HoldfastRedis

/// Reads the secrets of runs, and gives runs newer ones.
extension RunStore {
    /// Those of a run's context.
    package func secrets(of record: RunRecord) async throws(RunError) -> [String: String] {
        guard let stored = record.storedSecrets else { return [:] }
        let clear: [UInt8] = try await cipher.open(secrets: Array(stored.utf8))
        return (try? JSONValue(bytes: clear))?.texts ?? [:]
    }

    /// Replaces the secrets of a run that has not completed, and of the live runs below it that have had the same.
    package func renew(_ secrets: [String: String], of run: String) async throws(RunError) {
        guard !secrets.isEmpty else { return }
        let newest: String = try await latest(of: run)
        guard let record = try await record(of: newest), record.status != .completed else { return }
        let earlier: [String: String] = try await self.secrets(of: record)
        guard earlier != secrets else { return }
        var ids: [String] = [newest]
        var next: Int = 0
        while next < ids.count {
            let children: RedisReply = try await send(
                RedisCommand("SMEMBERS", RedisArgument(key(.children, ids[next]))))
            next += 1
            for child in (children.array ?? []).compactMap(\.text) {
                // A child that was started with other secrets keeps them.
                guard let known = try await storedRecord(of: child), try await self.secrets(of: known) == earlier else {
                    continue
                }
                if child != newest { ids.append(child) }
            }
        }
        let runs: [RedisArgument] = ids.map { RedisArgument($0) }
        let local: KeyRing? = try await cipher.localKey(for: secrets)
        _ = try await write(Self.renewScript) { [$0.secrets(secrets, local: local)] + runs }
    }

    static let renewScript: RedisScript = RedisScript(
        ofRuns: "agent.secrets", parameters: "secrets id",
        contract: """
            Sets the secrets of runs that have not completed.

            - ARGV: prefix; the secrets; the id of a run; then the ids of live runs below it.
            - Returns: nothing.
            Atomic: a run that has just completed keeps no secrets.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + """
            local question = missing('run', $arg.id)
            if question then return question end
            for at = $#arg.id, #ARGV do
              local status = field(run(ARGV[at]), $run.status)
              if status ~= '' and status ~= 'completed' then
                call('HSET', run(ARGV[at]), $run.secrets, $arg.secrets)
                call('HDEL', run(ARGV[at]), $run.secretsExpired)
              end
            end
            """)
}

extension AgentRuns {
    /// Gives a run that has not completed these secrets in place of its own. Without any it does nothing.
    package func renew(_ secrets: [String: String], of run: String) async throws(RunError) {
        try await store.holding(run).renew(secrets, of: run)
    }
}
