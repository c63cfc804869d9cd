import HoldfastRedis
import HoldfastRuntime

/// Judges one node's server and settings. The same facts give the same findings.
struct NodeChecks {
    let facts: NodeFacts
    let nodeTimeout: Duration
    private(set) var findings: Findings

    init(_ facts: NodeFacts, nodeTimeout: Duration) {
        self.facts = facts
        self.nodeTimeout = nodeTimeout
        findings = Findings(node: facts.index)
    }

    mutating func run() {
        if let failure = facts.failure { return unreachable(failure) }
        if let interruption = facts.interruption, interruption.code == .server {
            findings.add(
                .error, .reachable, "cannot serve now (\(interruption.message))",
                why: "the other findings about it are incomplete", remedy: Self.patience)
        } else if let interruption = facts.interruption {
            findings.add(
                .error, .reachable, "stopped answering while it was examined (\(interruption.message))",
                why: "the other findings about it are incomplete", remedy: "Check its log and the network."
            )
        } else {
            findings.ok(.reachable, "answers")
        }
        latency()
        version()
        mode()
        role()
        eviction()
        memory()
        persistence()
        clock()
        access()
    }

    private static let patience: String = "Wait, and look again. If it stays so, check its log."

    private mutating func unreachable(_ failure: RedisError) {
        var remedy = "Start it, or repair the network between this machine and the node."
        switch failure.code {
        case _ where facts.configuration.secure && failure.message.contains("certificate"):
            remedy =
                "Give the authority of the server's certificate with --tls-ca, and use a host name that it has. "
                + "If the server wants a certificate from its clients, give --tls-cert and --tls-key."
        case _ where failure.message.contains("the server is busy"): remedy = Self.patience
        case _ where failure.message.contains("protected mode"):
            remedy = "Set requirepass on the server, and give that password in the URL."
        case .protocolViolation, .disconnected:
            remedy =
                "Check the host and the port: another program may listen there. "
                + (facts.configuration.secure
                    ? "If it does not speak TLS, list it with redis:// instead of rediss://."
                    : "If it speaks TLS, list it with rediss:// instead of redis://.")
        case .handshakeRefused: remedy = "Check the user and the password in the URL, and allow this user INFO."
        default: break
        }
        findings.add(
            .error, .reachable, failure.message,
            why: "it cannot grant or renew locks, and every lock needs a majority of all listed nodes", remedy: remedy)
    }

    private mutating func latency() {
        guard let best = facts.roundTrips.min(), let worst = facts.roundTrips.max() else { return }
        let what = "round trips of \(best.shortMilliseconds) to \(worst.shortMilliseconds) ms"
        if best >= nodeTimeout {
            findings.add(
                .error, .latency, what, why: "rounds end after \(nodeTimeout.milliseconds) ms, so it answers too late",
                remedy: "Move it nearer, or raise LockClusterConfiguration.nodeTimeout.")
        } else if best >= nodeTimeout / 5 {
            findings.add(
                .warning, .latency, what,
                why: "acquiring takes one to two round trips to a majority, and rounds end after "
                    + "\(nodeTimeout.milliseconds) ms",
                remedy: "Move the nodes nearer to their clients, or raise LockClusterConfiguration.nodeTimeout.")
        } else {
            findings.ok(.latency, what)
        }
    }

    private mutating func version() {
        guard let version = facts.version else { return }
        let numbers = version.split(separator: ".").map { Int($0) ?? 0 }
        if numbers.lexicographicallyPrecedes([5]) {
            findings.add(
                .error, .version, "version \(version)",
                why: "the lock scripts write after they called INFO, which needs Redis 5.0",
                remedy: "Install Redis 7.0 or later, or Valkey.")
        } else if numbers.lexicographicallyPrecedes([6, 2]) {
            findings.add(
                .warning, .version, "version \(version)", why: "Holdfast is tested with 6.2 and later only",
                remedy: "Install Redis 7.0 or later, or Valkey.")
        } else {
            findings.ok(.version, "version \(version)")
        }
    }

    private mutating func mode() {
        guard let mode = facts.server?.mode else { return }
        if mode == "standalone" { return findings.ok(.mode, "an independent server") }
        findings.add(
            .error, .mode, "runs as \(mode)",
            why: "a lock's keys may be on different servers, and a failover loses locks and tokens",
            remedy: "Use independent servers: set cluster-enabled no, and list no sentinel.")
    }

    private mutating func role() {
        guard let role = facts.info["role"] else { return }
        if role == "master" {
            findings.ok(.role, "a primary")
        } else {
            findings.add(
                .error, .role, "a replica of \(facts.info["master_host"] ?? "another server")",
                why: "it refuses writes, and also loses what its primary loses",
                remedy: "Make it an independent server.", command: facts.shell("REPLICAOF NO ONE"))
        }
        if let replicas = facts.number("connected_slaves") {
            if replicas > 0 {
                findings.add(
                    .warning, .replicas, "\(replicas) replicas are attached",
                    why: "a replica lacks the last writes: if it replaces this node, locks and tokens are lost",
                    remedy: "Detach them, and never fail over to one. The other lock nodes are the redundancy.")
            } else {
                findings.ok(.replicas, "no replica is attached")
            }
        }
        if let offset = facts.number("second_repl_offset"), role == "master" {
            if offset == -1 {
                findings.ok(.ancestry, "was never a replica")
            } else {
                findings.add(
                    .warning, .ancestry, "was a replica before",
                    why: "it may lack the last writes of its former primary, so it waits and copies the floor of other "
                        + "nodes before it votes, now and after its next restart",
                    remedy: "Nothing, if it votes. Never fail over to a replica: replace a lost node with an empty one."
                )
            }
        }
    }

    private mutating func eviction() {
        guard let policy = facts.info["maxmemory_policy"] ?? facts.settings?["maxmemory-policy"] else {
            guard facts.evictionHazard == .untold else { return }
            return findings.add(
                .error, .eviction, "does not tell whether it evicts keys",
                why: "a node that evicts a counter issues tokens twice, and a node that evicts a lock grants it twice",
                remedy: "Allow this user INFO or CONFIG GET. If that is not possible, make sure that its "
                    + "maxmemory-policy is noeviction, and add ?eviction=never to its URL.")
        }
        if policy == "noeviction" { return findings.ok(.eviction, "never evicts keys") }
        findings.add(
            (facts.number("maxmemory") ?? 0) > 0 ? .error : .warning, .eviction, "maxmemory-policy is \(policy)",
            why: "a node that evicts a counter issues tokens twice, and a node that evicts a lock grants it twice",
            remedy: "Set noeviction, also in its configuration file.",
            command: facts.shell("CONFIG SET maxmemory-policy noeviction"))
    }

    private mutating func memory() {
        guard let limit = facts.number("maxmemory"), let used = facts.number("used_memory") else { return }
        guard limit > 0 else { return findings.ok(.memory, "\(used.mebibytes) MiB used, without a limit") }
        let what = "\(used.mebibytes) of \(limit.mebibytes) MiB used"
        guard Double(used) >= Double(limit) * 0.9 else { return findings.ok(.memory, what) }
        findings.add(
            used >= limit ? .error : .warning, .memory, what,
            why: "a node whose memory is full grants no locks",
            remedy: "Raise maxmemory, then delete unused counters.", command: "holdfast locks forget --idle 7d")
    }

    private mutating func persistence() {
        if facts.info["aof_last_write_status"] == "err" || facts.info["aof_last_bgrewrite_status"] == "err" {
            findings.add(
                .error, .disk, "writing its append-only file failed",
                why: "it refuses writes, or loses locks and tokens at its next restart",
                remedy: "Check its log and the free space on its disk.")
        } else if facts.info["rdb_last_bgsave_status"] == "err", facts.settings?["save"] != "" {
            findings.add(
                .error, .disk, "writing its snapshot failed", why: "by default it then refuses all writes with MISCONF",
                remedy: "Check its log and the free space on its disk.")
        } else if !facts.info.isEmpty {
            findings.ok(.disk, "writes to its disk without errors")
        }
        let waits =
            "after a restart it may lack data, so it waits for the maximum TTL and for a majority of other nodes; if a "
            + "majority restarts at once, an operator must admit a node"
        guard let settings = facts.settings else {
            return findings.add(
                .warning, .persistence, "does not tell its settings (CONFIG is refused)", why: waits,
                remedy: "Allow this user CONFIG GET.", command: nil)
        }
        var faults: [(what: String, command: String)] = []
        if settings["appendonly"] != "yes" {
            let snapshots = settings["save"].map { !$0.isEmpty } ?? false
            faults.append(
                (
                    snapshots ? "writes snapshots only: a restart goes back to the last one" : "writes nothing to disk",
                    "appendonly yes"
                ))
        }
        if let fsync = settings["appendfsync"], fsync != "always" {
            faults.append(("syncs its append-only file \(fsync)", "appendfsync always"))
        }
        if settings["no-appendfsync-on-rewrite"] == "yes" {
            faults.append(("does not sync while its file is rewritten", "no-appendfsync-on-rewrite no"))
        }
        if faults.isEmpty {
            if !facts.ownName.isEmpty || facts.configuration.neverFailsOver || facts.interruption != nil {
                return findings.ok(.persistence, "syncs every write before it answers")
            }
            return findings.add(
                .warning, .persistence, "syncs every write, but has no name of its own",
                why: "after a restart it could be a replica that has replaced its primary, so it waits for the maximum "
                    + "TTL and for a majority of other nodes",
                remedy: "Give it a name that no other server has, in its configuration file: syslog-ident "
                    + "holdfast-NAME. Or add ?failover=never to its URL, if no replica ever takes its place.")
        }
        let commands = faults.map { facts.shell("CONFIG SET \($0.command)") }.joined(separator: " && ")
        findings.add(
            .warning, .persistence, faults.map(\.what).joined(separator: "; "), why: waits,
            remedy: "Sync every write, also in its configuration file.", command: commands)
    }

    private mutating func clock() {
        guard let first = facts.clocks.first else { return }
        let what = "\(abs(first.ahead.seconds).short) s \(first.ahead < .zero ? "behind" : "ahead of") this machine"
        let jump: Duration? = facts.clocks.last.flatMap { last in
            let change = last.ahead - first.ahead
            let explained = first.uncertainty + last.uncertainty + .milliseconds(100)
            return change > explained || change < .zero - explained ? change : nil
        }
        let saved = facts.number("rdb_last_save_time")
        let uptime = facts.number("uptime_in_seconds") ?? 0
        let now = facts.number("server_time_usec").map { $0 / 1_000_000 }
        let wentBack = uptime < 0 || (saved.flatMap { saved in now.map { saved > $0 + 2 } } ?? false)
        if jump != nil || wentBack {
            findings.add(
                .warning, .clock,
                jump.map { "its clock jumped by \($0.seconds.short) s just now" }
                    ?? "its clock was set back since it was started",
                why: "keys and the uptime depend on the clock: a jump forwards ends leases early, and a node that lost "
                    + "data may vote too soon",
                remedy: "Correct its clock gradually, never in steps, while the server runs (chrony: makestep 1 3).")
        } else {
            findings.ok(.clock, what)
        }
    }

    private mutating func access() {
        guard facts.configuration.password == nil, facts.configuration.passwordSource == nil else {
            return findings.ok(.access, "asks for a password")
        }
        if !facts.isLoopback {
            findings.add(
                .warning, .access, "accepts connections without a password",
                why: "every program that reaches it can free any lock and set any token",
                remedy: "Set a password or ACL users, and add it to the URL. Use rediss:// on shared networks.")
            return
        }
        let everywhere = facts.settings?["bind"].map { bind in
            bind.isEmpty || bind.split(separator: " ").contains { !$0.hasPrefix("127.") && !$0.hasSuffix("::1") }
        }
        if facts.settings?["protected-mode"] == "no", everywhere == true {
            findings.add(
                .warning, .access, "accepts connections from other machines without a password",
                why: "every program that reaches it can free any lock and set any token",
                remedy: "Bind it to this machine only, or set a password.",
                command: facts.shell("CONFIG SET protected-mode yes"))
        } else {
            findings.ok(.access, "can be reached from this machine only")
        }
    }
}

extension Double {
    fileprivate var short: String { String((self * 1000).rounded() / 1000) }
}

extension Duration {
    fileprivate var shortMilliseconds: String { (seconds * 1000).short }
}

extension Int64 {
    fileprivate var mebibytes: Int64 { self >> 20 }
}
