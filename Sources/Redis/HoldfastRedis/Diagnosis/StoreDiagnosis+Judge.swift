extension StoreDiagnosis {
    /// A replica answers its primary every second.
    private static let longestLag: Int = 3

    package mutating func add(error what: String, _ remedy: String) {
        problems.append(Problem(isError: true, what: what, remedy: remedy))
    }

    package mutating func add(warning what: String, _ remedy: String) {
        problems.append(Problem(isError: false, what: what, remedy: remedy))
    }

    /// - Returns: The primary that the newest report names.
    mutating func judge(_ reports: [(RedisAddress, Result<SentinelReport, RedisError>)]) -> RedisAddress? {
        var answers: [SentinelReport] = []
        for (address, report) in reports {
            switch report {
            case .success(let answer):
                answers.append(answer)
                sentinels.append(Sentinel(server: address.description, primary: answer.primary.description))
            case .failure(let error):
                sentinels.append(Sentinel(server: address.description, failure: error.message))
                add(
                    warning: "the Sentinel \(address) names no primary (\(error.message))", "start it, or check the URL"
                )
            }
        }
        guard let newest = answers.max(by: { $0.epoch < $1.epoch }) else { return nil }
        let needed: Int = max(newest.quorum, newest.sentinels / 2 + 1)
        if reports.count < newest.sentinels {
            add(
                warning: "the URL lists \(reports.count) of \(newest.sentinels) Sentinels",
                "list all, so that clients leave the old primary before a replica is promoted")
        } else if answers.count < needed {
            add(error: "a failover needs \(needed) Sentinels, and \(answers.count) answer", "start the others")
        } else if newest.sentinels < 3 {
            add(warning: "there are fewer than three Sentinels", "run three, on machines that fail independently")
        }
        if answers.contains(where: { $0.isFailingOver || $0.primary != newest.primary }) {
            add(warning: "a failover is under way, or the Sentinels disagree", "look again in some seconds")
        }
        return newest.primary
    }

    /// - Parameter store: The configuration, with the address of the primary.
    mutating func judge(
        _ settings: StoreSettings, info: [String: String], of store: RedisConfiguration,
        _ promotion: PromotionOrder = PromotionOrder()
    ) {
        version = info["valkey_version"] ?? info["redis_version"]
        fsync = settings.hasAppendOnlyFile == false ? "off" : settings.fsync
        replicas = Replica.list(in: info)
        if (info["redis_mode"] ?? info["server_mode"]) == "sentinel" {
            return add(error: "it is a Sentinel, which stores no data", "use redis+sentinel://host:port/name")
        }
        guard info["role"] != "slave" else {
            return add(error: "it is a replica, which takes no writes", "give the URL of its primary or its Sentinels")
        }
        let verdict = StorePromise(settings, store, isReplicatedShard: promotion.hasReplicas)
        requiredReplicas = verdict.replicas
        if let refusal = verdict.refusal(of: store) { add(error: refusal.cause, refusal.remedy) }
        guard version != nil else { return }
        judgeReplication(promotion)
        judgePromotion(promotion)
        if ["aof_last_write_status", "rdb_last_bgsave_status"].contains(where: { info[$0] == "err" }) {
            add(error: "it cannot write to its disk", "look at its log, and at the free space")
        }
        if let memory = settings.memory, memory.evictionPolicy == nil { judgeMemory(memory.usedShare ?? 0) }
        promise =
            switch fsync {
            case _ where requiredReplicas > 0: promotion.isComplete && !replicas.isEmpty ? .replicated : .unknown
            case _ where !replicas.isEmpty || !sentinels.isEmpty: .asynchronous
            case nil: .unknown
            case _ where settings.isInFirstRewrite: .unknown
            case "always" where settings.skipsFsyncInRewrites == false: .synced
            case "off": .volatile
            default: .persisted
            }
    }

    private mutating func judgeReplication(_ promotion: PromotionOrder) {
        let late: [Replica] = replicas.filter { !$0.isOnline || $0.lagSeconds > Self.longestLag }
        for replica in late {
            let state: String = replica.isOnline ? "has not answered for \(replica.lagSeconds) s" : "is still loading"
            add(warning: "the replica \(replica.server) \(state)", "look at its log, and at the network")
        }
        let usable: Int = replicas.count - late.count
        let needed: Int = PromotionOrder.confirmations(wanted: requiredReplicas, passedOver: promotion.passedOver.count)
        if usable < needed {
            let gone: String =
                sentinels.isEmpty && !promotion.hasReplicas
                ? ". If they are gone for good, stop all processes and delete the Redis key \(CommitBarrier.key)" : ""
            add(
                error: "\(needed) of its replicas must confirm, and \(usable) work, so every command fails",
                "start the replicas, or accept that a failover loses writes with replicas=0 in the URL" + gone)
        } else if requiredReplicas > 0, usable == requiredReplicas {
            add(warning: "all work stops if one more server fails", "start or add a replica")
        } else if usable == 0, !sentinels.isEmpty {
            add(warning: "no replica could take over", "start the replicas")
        }
    }

    private mutating func judgePromotion(_ promotion: PromotionOrder) {
        let remedy: String =
            sentinels.isEmpty
            ? "set cluster-replica-no-failover no on all replicas" : "give all servers the same replica-priority, not 0"
        let passedOver: [RedisAddress] = promotion.passedOver
        let needed: Int = PromotionOrder.confirmations(wanted: requiredReplicas, passedOver: passedOver.count)
        if promotion.lacksCandidate, promotion.isComplete {
            add(warning: "no replica may be promoted, so there will be no failover", remedy)
        } else if needed > requiredReplicas {
            add(
                warning: "a failover would pass over \(passedOver.map(\.description).joined(separator: ", ")), so each "
                    + "command waits for \(needed) replicas instead of \(requiredReplicas), and one slow replica can "
                    + "stop all work", remedy)
        }
        if !promotion.isComplete, requiredReplicas > 0 {
            add(
                warning: "the Sentinels do not list all replicas, so a failover may promote one that lacks writes",
                "allow SENTINEL REPLICAS, and set replica-announced yes")
        }
    }

    private mutating func judgeMemory(_ usedShare: Double) {
        let remedy: String = "delete data, or raise maxmemory"
        if usedShare >= 1 {
            add(error: "its memory is full", remedy)
        } else if usedShare >= 0.9 {
            add(warning: "its memory is \(Int(usedShare * 100)) % full", remedy)
        }
    }
}
