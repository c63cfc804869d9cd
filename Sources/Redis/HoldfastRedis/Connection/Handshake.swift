/// What a fresh connection says before its owner may use it, as a value: commands to send at once, in one batch,
/// and the judgement over their replies.
struct Handshake {
    enum Verdict {
        case pending
        /// These commands are to be sent too.
        case asks([[UInt8]])
        /// The promise is nil if the server was not asked for its settings.
        case ready(ServerInfo, StorePromise?)
        case refused(RedisError)
    }

    private enum Step {
        case authenticate
        case select(Int)
        case name
        case role
        case barrier
        case info
        case setting
        case hello
        case script(RedisScript)
    }

    private var steps: [Step]
    let commands: [[UInt8]]
    private let configuration: RedisConfiguration
    private let isReplicatedShard: Bool
    private var answered = 0
    private var info: ServerInfo?
    private var fields: [String: String] = [:]
    /// The replies to ``StoreSettings/commands(for:)``.
    private var settings: [RedisReply] = []
    private var hasTriedBarrier: Bool = false
    /// Whether all sections of INFO were asked for. They tell the settings too, but an ACL may allow only `server`.
    private var asksForAll: Bool

    private var server: String { configuration.address.description }

    /// - Parameter isReplicatedShard: See ``StorePromise``.
    init(_ configuration: RedisConfiguration, scripts: [RedisScript], isReplicatedShard: Bool = false) {
        self.configuration = configuration
        self.isReplicatedShard = isReplicatedShard
        var steps: [Step] = []
        var commands: [[UInt8]] = []
        if let password = configuration.password {
            steps.append(.authenticate)
            commands.append(Self.authentication(configuration.username, password))
        }
        if configuration.database != 0 {
            steps.append(.select(configuration.database))
            commands.append(RESPEncoder.encode("SELECT", [RedisArgument(configuration.database)]))
        }
        if let name = configuration.clientName {
            steps.append(.name)
            commands.append(RESPEncoder.encode("CLIENT", ["SETNAME", RedisArgument(name)]))
        }
        if configuration.sentinels != nil {
            // HELLO tells the role to every user, while an ACL with `-@dangerous` forbids ROLE.
            steps.append(.role)
            commands.append(RESPEncoder.encode("HELLO", [2]))
        }
        steps.append(.info)
        // Lock nodes, Sentinels and subscribers have no barrier, and take no work of a store.
        asksForAll = configuration.replicas != 0
        commands.append(RESPEncoder.encode("INFO", asksForAll ? [] : ["server"]))
        for command in asksForAll ? StoreSettings.commands(for: configuration) : [] {
            steps.append(.setting)
            commands.append(command.encoded)
        }
        for script in scripts {
            steps.append(.script(script))
            commands.append(RESPEncoder.encode("SCRIPT", ["LOAD", RedisArgument(script.source)]))
        }
        self.steps = steps
        self.commands = commands
    }

    static func authentication(_ user: String?, _ password: String) -> [UInt8] {
        RESPEncoder.encode("AUTH", (user.map { [RedisArgument($0)] } ?? []) + [RedisArgument(password)])
    }

    mutating func receive(_ reply: RedisReply) -> Verdict {
        precondition(answered < steps.count, "a handshake got more replies than it asked for")
        let step = steps[answered]
        answered += 1
        // A node of a cluster that was named like a single server may serve no key, and is refused for that later.
        if case .error(let text) = reply, RedisError.isTemporary(text), !isStrayNode(step, text) {
            return .refused(
                RedisError(.unreachable, .notSent, "the server is busy, and is tried again (\(text))", server: server))
        }
        switch (step, reply) {
        case (_, .error(let text)) where text.hasPrefix("DENIED"):
            return refuse("it is in protected mode, which refuses other machines: set a password on the server")
        case (.authenticate, .error(let text)):
            // Servers quote the arguments of a command that they do not know, and cut a long token short.
            let start: Substring = configuration.password?.prefix(16) ?? ""
            let quote: Range<String.Index>? = start.isEmpty ? nil : text.firstRange(of: start)
            let shown: String = quote.map { text[..<$0.lowerBound] + "…" } ?? text
            let origin = (configuration.passwordSource?.path).map { ", which was read from \($0)" } ?? ""
            return refuse("the credentials were refused (\(shown)): check user and password\(origin)")
        case (_, .error(let text)) where text.hasPrefix("NOAUTH"):
            return refuse("the server requires a password: give one in the URL")
        case (.select(let number), .error(let text)): return refuse("database \(number) was refused: \(text)")
        case (.name, .error(let text)): return refuse("the client name was refused: \(text)")
        case (.role, .array(let parts)) where parts.drop { $0.text != "role" }.dropFirst().first?.text == "replica":
            return .refused(
                RedisError(
                    .unreachable, .notSent, "the Sentinels name this server, but it is a replica", server: server))
        case (.barrier, .error(let text)) where text.hasPrefix("NOPERM") || text.hasPrefix("ERR unknown command"):
            return refuse(
                "a store with replicas needs WAIT and the key holdfast:barrier (\(text)): allow both, or accept that a "
                    + "failover loses writes with replicas=0 in its URL")
        // An ACL with `-@dangerous` forbids INFO, or `rename-command` has removed it. Jobs and resources do without;
        // lock nodes need the run id.
        case (.info, .error(let text)) where text.hasPrefix("NOPERM") || text.hasPrefix("ERR unknown command"):
            info = .untold
            if !text.hasPrefix("NOPERM") { asksForAll = false }
        case (.info, .error(let text)): return refuse("INFO was refused: \(text)")
        case (.info, _):
            fields = ServerInfo.fields(of: reply.text ?? "")
            guard let info = ServerInfo(fields: fields) else {
                return refuse("it answers, but is not a Redis server: its INFO has no redis_version")
            }
            self.info = info
        case (.setting, _): settings.append(reply)
        case (.hello, _):
            info = ServerInfo(hello: reply)
            for case .script(let script) in steps where isTooOld(for: script) { return refuseVersion(for: script) }
        case (.script(let script), _) where isTooOld(for: script): return refuseVersion(for: script)
        case (.script(let script), _) where script.needsRunID && info?.runID.isEmpty == true:
            guard info == .untold else {
                return refuse("its INFO has no run_id, which shows that a server was restarted: use Redis or Valkey")
            }
            return refuse(
                "it does not allow INFO, which shows that a server was restarted: allow it, in an ACL with +info")
        case (.script, .error) where info?.mode == "sentinel":
            return refuse("it is a Sentinel, which stores no data: use redis+sentinel://host:port/name")
        case (.script, .error(let text)) where text.hasPrefix("ERR unknown command"):
            return refuse("it has no command SCRIPT, and Holdfast needs Lua scripts: allow SCRIPT, EVAL and EVALSHA")
        case (.script(let script), .error(let text)): return refuse("the script \(script.name) was refused: \(text)")
        case (.script(let script), _):
            guard let digest = reply.text else { return refuse("SCRIPT LOAD gave no digest") }
            script.learn(digest, byHandshake: true)
        case (.authenticate, _), (.select, _), (.name, _), (.role, _), (.barrier, _): break
        }
        guard answered == steps.count, let info else { return .pending }
        if case .hello = step { return conclude(info) }
        guard info == .untold, !hasTriedBarrier else { return conclude(info) }
        if asksForAll {
            asksForAll = false
            steps.append(.info)
            return .asks([RESPEncoder.encode("INFO", ["server"])])
        }
        // Every user may call HELLO, which tells the version and the mode.
        steps.append(.hello)
        return .asks([RESPEncoder.encode("HELLO", [2])])
    }

    /// A user who may not use the barrier must learn that before a write, whose outcome would be unknown.
    private mutating func conclude(_ info: ServerInfo) -> Verdict {
        guard !settings.isEmpty else { return .ready(info, nil) }
        let promise = StorePromise(
            StoreSettings(info: fields, replies: settings), configuration, isReplicatedShard: isReplicatedShard)
        guard promise.replicas > 0, !hasTriedBarrier else { return .ready(info, promise) }
        hasTriedBarrier = true
        steps += [.barrier, .barrier]
        return .asks([RESPEncoder.encode("WAIT", [0, 1]), CommitBarrier.write(configuration)])
    }

    private func isStrayNode(_ step: Step, _ error: String) -> Bool {
        if case .setting = step { error.hasPrefix("CLUSTERDOWN") } else { false }
    }

    private func isTooOld(for script: RedisScript) -> Bool { info?.isOlder(than: script.minimumVersion) == true }

    private func refuseVersion(for script: RedisScript) -> Verdict {
        refuse(
            "the server has version \(info?.version ?? ""), and \(script.feature) needs Redis "
                + "\(script.minimumVersion) or later")
    }

    private func refuse(_ message: String) -> Verdict {
        .refused(RedisError(.handshakeRefused, .notSent, message, server: server))
    }
}
