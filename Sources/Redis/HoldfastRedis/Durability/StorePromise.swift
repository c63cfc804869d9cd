import HoldfastRuntime

/// Says what a store promises about acknowledged writes. Clients act on it, and the doctor reports it.
struct StorePromise: Sendable, Hashable {
    /// A way in which the store could lose an acknowledged write.
    struct Risk: Sendable, Hashable {
        let cause: String
        /// The commands that remove the risk, or that let the server show that it has none.
        let repairs: [String]
        /// The option of the URL that accepts the risk.
        let option: String
    }

    /// How many replicas must confirm each reply; 0 means no commit barrier.
    let replicas: Int
    /// The risks that the URL does not accept. A store with such a risk gets no new work.
    let risks: [Risk]
    private let hasConfigurationFile: Bool

    /// - Parameter isReplicatedShard: Whether a Redis Cluster lists replicas of the server, even ones that are down.
    init(_ settings: StoreSettings, _ configuration: RedisConfiguration, isReplicatedShard: Bool) {
        let hasReplicas: Bool? =
            if configuration.sentinels != nil || isReplicatedShard { true } else if configuration.partition != nil {
                settings.hasReplicas ?? false
            } else { settings.hasReplicas }
        replicas = configuration.replicas ?? (hasReplicas == true ? 1 : 0)
        func allow(_ rights: String) -> [String] {
            ["ACL SETUSER \((configuration.username ?? "default").shellWord) \(rights)"]
        }
        var risks: [Risk] = []
        if !configuration.acceptsCrash, let risk = Self.diskRisk(settings, configuration, allow("+info '+config|get'"))
        {
            risks.append(risk)
        }
        if !configuration.acceptsEviction {
            if let policy = settings.memory?.evictionPolicy {
                let cause = "it deletes keys when its memory is full (\(policy))"
                risks.append(
                    Risk(cause: cause, repairs: ["CONFIG SET maxmemory-policy noeviction"], option: Self.eviction))
            } else if settings.memory == nil, !configuration.neverEvicts {
                risks.append(
                    Risk(cause: "it hides whether it evicts keys", repairs: allow("+info"), option: Self.eviction))
            }
        }
        if hasReplicas == nil, configuration.replicas == nil {
            let cause = "it hides whether a replica may take its place"
            risks.append(Risk(cause: cause, repairs: allow("+info +exists '~holdfast:*'"), option: "replicas=0"))
        }
        self.risks = risks
        hasConfigurationFile = settings.hasConfigurationFile ?? true
    }

    /// Whether the only risk ends by itself, as soon as the server has written its data.
    var isPending: Bool { risks == [Self.firstRewrite] }

    private static let turnFileOn: String = "CONFIG SET appendonly yes"
    private static let firstRewrite: Risk = .init(
        cause: "it is still writing its first append-only file", repairs: [], option: crash)
    private static let crash: String = "crash=accept"
    private static let powerFailure: String = "power_failure=accept"
    private static let eviction: String = "eviction=accept"

    private static func diskRisk(
        _ settings: StoreSettings, _ configuration: RedisConfiguration, _ allowance: [String]
    ) -> Risk? {
        var repairs: [String] = []
        if settings.fsync != "always" { repairs.append("CONFIG SET appendfsync always") }
        if settings.skipsFsyncInRewrites == true { repairs.append("CONFIG SET no-appendfsync-on-rewrite no") }
        guard let hasFile = settings.hasAppendOnlyFile else {
            return Risk(cause: "it hides whether it has an append-only file", repairs: allowance, option: crash)
        }
        guard hasFile else {
            let cause = "it has no append-only file, so a crash loses its newest data"
            return Risk(cause: cause, repairs: [turnFileOn] + repairs, option: crash)
        }
        if settings.isInFirstRewrite { return firstRewrite }
        if configuration.acceptsPowerFailure { return nil }
        guard let fsync = settings.fsync, settings.skipsFsyncInRewrites != nil else {
            return Risk(cause: "it hides when it syncs its append-only file", repairs: allowance, option: powerFailure)
        }
        if repairs.isEmpty { return nil }
        let setting = fsync == "always" ? "no-appendfsync-on-rewrite yes" : "appendfsync \(fsync)"
        let cause = "it has \(setting), so a power failure loses its newest data"
        return Risk(cause: cause, repairs: repairs, option: powerFailure)
    }

    /// The risks in words, and both ways out of them. Nil if the store may take work.
    /// - Parameter store: The configuration, with the address of the primary.
    func refusal(of store: RedisConfiguration) -> (cause: String, remedy: String)? {
        guard !risks.isEmpty else { return nil }
        return (
            "the store takes no new work, because " + risks.map(\.cause).joined(separator: ", and "),
            "\(repair(of: store)), or accept the risk with the URL '\(store.shownURL(adding: risks.map(\.option)))'"
        )
    }

    private func repair(of store: RedisConfiguration) -> String {
        if isPending { return "wait until it has finished" }
        var repairs: [String] = []
        for repair in risks.flatMap(\.repairs) where !repairs.contains(repair) { repairs.append(repair) }
        let change = "change " + (replicas > 0 || store.partition != nil ? "each of its servers" : "the server")
        var commands = repairs.map(store.shellCommand)
        let options = repairs.filter { $0.hasPrefix("CONFIG SET ") }.map { $0.replacing("CONFIG SET ", with: "--") }
        guard hasConfigurationFile else {
            let start =
                options.isEmpty ? "" : " and add `\(options.joined(separator: " "))` to the command that starts it"
            let reason = options.isEmpty ? "" : " (it has no configuration file, so a restart would undo the change)"
            return "\(change) with `\(commands.joined(separator: " && "))`\(start)\(reason)"
        }
        if repairs.contains(Self.turnFileOn) || risks.contains(Self.firstRewrite) {
            // A server that is told to load a file which it has not written yet starts empty.
            let info = store.shellCommand("INFO persistence")
            let prompt = info.contains("--askpass") ? " | tee /dev/tty" : ""
            commands.append(
                "while \(info)\(prompt) | grep -Eq 'aof_rewrite_(in_progress|scheduled):1'; do sleep 1; done")
        }
        commands.append(store.shellCommand("CONFIG REWRITE"))
        return "\(change) with `\(commands.joined(separator: " && "))`"
    }
}
