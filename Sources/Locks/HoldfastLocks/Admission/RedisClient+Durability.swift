import HoldfastRedis

/// Why a server may forget keys while it runs.
enum EvictionHazard: Sendable, Hashable, CustomStringConvertible {
    case evicts(policy: String)
    /// The server does not tell whether it evicts keys.
    case untold

    var description: String {
        switch self {
        case .evicts(let policy):
            "it evicts keys when its memory is full (\(policy)): set maxmemory-policy noeviction"
        case .untold:
            "it does not tell whether it evicts keys: let its user call INFO or CONFIG GET, or, if its "
                + "maxmemory-policy is noeviction, add ?eviction=never to its URL"
        }
    }
}

/// Asks a server whether it may forget keys, while it runs or by a restart.
extension RedisClient {
    /// Whether the server syncs its append-only file before it answers a write, and has not been a replica since it was
    /// started. False if CONFIG or INFO is forbidden.
    func syncsEveryWrite() async -> Bool {
        guard await setting("appendonly") == "yes", await setting("appendfsync") == "always" else { return false }
        // With `yes` the server does not sync while it rewrites the file.
        guard await setting("no-appendfsync-on-rewrite") == "no" else { return false }
        guard let text = try? await send(RedisCommand("INFO", "replication").idempotent).text else { return false }
        let info = ServerInfo.fields(of: text)
        return info["role"] == "master" && info["second_repl_offset"] == "-1"
    }

    /// The server's own name, which no other server has: the setting `syslog-ident`, if it begins with `holdfast-`.
    /// Empty for none.
    ///
    /// Replication does not copy settings. So a promoted replica has the data of its former primary, but not its name.
    func ownName() async -> String {
        guard let name = await setting("syslog-ident"), name.hasPrefix("holdfast-") else { return "" }
        return name
    }

    /// Whether the server seems to be another program's: it has a key without the prefix, and no lock node's name.
    /// - Parameter name: Its ``ownName()``.
    func isUsedOtherwise(_ keys: LockKeys, name: String) async -> Bool {
        guard name.isEmpty, let key = try? await send(RedisCommand("RANDOMKEY").idempotent).bytes else {
            return false
        }
        return !key.starts(with: keys.prefix.utf8)
    }

    /// Why the server may forget counters or leases while it runs; nil if it does not.
    /// - Parameter memory: The reply to `INFO memory`, if the caller has it.
    func evictionHazard(memory: String? = nil) async -> EvictionHazard? {
        // Managed servers often forbid CONFIG, and INFO has the same settings.
        var memory = memory
        if memory == nil { memory = try? await send(RedisCommand("INFO", "memory").idempotent).text }
        let info = ServerInfo.fields(of: memory ?? "")
        var (limit, policy) = (info["maxmemory"], info["maxmemory_policy"])
        if limit == nil || policy == nil {
            (limit, policy) = (await setting("maxmemory"), await setting("maxmemory-policy"))
        }
        guard let limit, let policy else {
            return configuration.neverEvicts ? nil : .untold
        }
        return limit == "0" || policy == "noeviction" ? nil : .evicts(policy: policy)
    }

    private func setting(_ name: RedisArgument) async -> String? {
        guard let reply = try? await send(RedisCommand("CONFIG", "GET", name).idempotent) else { return nil }
        return reply.array?.last?.text
    }
}
