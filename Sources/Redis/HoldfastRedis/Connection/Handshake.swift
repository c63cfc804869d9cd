/// What a fresh connection says before its owner may use it, as a value: commands to send at once, in one batch,
/// and the judgement over their replies.
struct Handshake {
    enum Verdict {
        case pending
        /// This command is to be sent too.
        case asks([UInt8])
        case ready(ServerInfo, scripts: [String])
        case refused(RedisError)
    }

    private enum Step {
        case authenticate
        case select(Int)
        case name
        case role
        case barrier
        case info
        case hello
        case script(RedisScript)
    }

    private var steps: [Step]
    let commands: [[UInt8]]
    private let server: String
    private let password: String?
    private let passwordFile: String?
    private var answered = 0
    private var info: ServerInfo?
    private var digests: [String] = []
    /// Whether all sections of INFO were asked for. They tell of the memory too, but an ACL may allow only `server`.
    private var asksForAll: Bool

    init(_ configuration: RedisConfiguration, scripts: [RedisScript]) {
        server = configuration.address.description
        password = configuration.password
        passwordFile = configuration.passwordSource?.path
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
        if configuration.replicas > 0 {
            steps += [.barrier, .barrier]
            commands += [RESPEncoder.encode("WAIT", [0, 1]), CommitBarrier.write(configuration)]
        }
        steps.append(.info)
        let asksForAll: Bool = !scripts.contains { $0.needsRunID }
        self.asksForAll = asksForAll
        commands.append(RESPEncoder.encode("INFO", asksForAll ? [] : ["server"]))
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
        if case .error(let text) = reply, RedisError.isTemporary(text) {
            return .refused(
                RedisError(.unreachable, .notSent, "the server is busy, and is tried again (\(text))", server: server))
        }
        switch (step, reply) {
        case (_, .error(let text)) where text.hasPrefix("DENIED"):
            return refuse("it is in protected mode, which refuses other machines: set a password on the server")
        case (.authenticate, .error(let text)):
            // Servers quote the arguments of a command that they do not know, and cut a long token short.
            let start: Substring = password?.prefix(16) ?? ""
            let quote: Range<String.Index>? = start.isEmpty ? nil : text.firstRange(of: start)
            let shown: String = quote.map { text[..<$0.lowerBound] + "…" } ?? text
            let origin = passwordFile.map { ", which was read from \($0)" } ?? ""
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
            return refuse("replicas=… needs WAIT and the key holdfast:barrier: allow both (\(text))")
        // An ACL with `-@dangerous` forbids INFO, or `rename-command` has removed it. Jobs and resources do without;
        // lock nodes need the run id.
        case (.info, .error(let text)) where text.hasPrefix("NOPERM") || text.hasPrefix("ERR unknown command"):
            info = .untold
            if !text.hasPrefix("NOPERM") { asksForAll = false }
        case (.info, .error(let text)): return refuse("INFO was refused: \(text)")
        case (.info, _):
            guard let info = reply.text.flatMap({ ServerInfo(fields: ServerInfo.fields(of: $0)) }) else {
                return refuse("it answers, but is not a Redis server: its INFO has no redis_version")
            }
            self.info = info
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
            digests.append(digest)
        case (.authenticate, _), (.select, _), (.name, _), (.role, _), (.barrier, _): break
        }
        guard answered == steps.count, let info else { return .pending }
        if case .hello = step { return .ready(info, scripts: digests) }
        guard info == .untold else { return .ready(info, scripts: digests) }
        if asksForAll {
            asksForAll = false
            steps.append(.info)
            return .asks(RESPEncoder.encode("INFO", ["server"]))
        }
        // Every user may call HELLO, which tells the version and the mode.
        steps.append(.hello)
        return .asks(RESPEncoder.encode("HELLO", [2]))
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
