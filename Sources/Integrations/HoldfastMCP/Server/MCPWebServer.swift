package import HoldfastAgents
package import HoldfastJobs
package import HoldfastLocks
package import HoldfastRedis
package import HoldfastRuntime
import Synchronization

/// Offers locks, fenced values and jobs to any number of clients over streamable HTTP.
///
/// It does not know how requests travel: an HTTP server passes them to ``answer(_:)`` and ``end(session:of:)``. A
/// client of an older protocol gets a session with locks of its own. Clients of the stateless protocol have none, so
/// whoever knows the token of a lock holds it.
package final class MCPWebServer: Sendable {
    /// The most sessions at once.
    package static let mostSessions = 1000
    /// A session without locks ends after this time without a request.
    package static let longestSilence = Duration.seconds(600)

    /// A message that a client has sent with POST.
    package struct Request: Sendable {
        /// Who sends it. Nobody else can use the sessions of this caller.
        package var caller: String
        package var body: [UInt8]
        /// Finds a header field by its name, in any case.
        package var header: @Sendable (String) -> String?
        /// Applies the limits of the caller.
        package var check: MCPServer.Check?

        package init(caller: String, body: [UInt8], header: @escaping @Sendable (String) -> String?) {
            self.caller = caller
            self.body = body
            self.header = header
        }
    }

    package struct Answer: Sendable, Hashable {
        package var status: Int
        /// The value of `Mcp-Session-Id` for a new session.
        package var session: String?
        /// JSON. Nil for a message that gets no answer.
        package var body: JSONValue?
    }

    private struct State {
        /// By the ids of the sessions, and by the names of callers without sessions.
        var sessions: [String: MCPSession] = [:]
        var isClosed = false
    }

    private let version: String
    private let locks: LockCluster?
    private let store: RedisClient?
    private let keys: RQKeys
    private let jobs: JobGuard
    private let runtime: any Runtime
    private let state = Mutex(State())

    /// - Parameters:
    ///   - locks: For the tools of locks; nil leaves them out.
    ///   - store: For the tools of jobs, and with `locks` for those of values. It must know `JobScripts.all`.
    ///   - keys: Those of the jobs.
    package convenience init(
        version: String, locks: LockCluster?, store: RedisClient?, keys: RQKeys = .standard,
        runtime: any Runtime = LiveRuntime()
    ) {
        self.init(version: version, locks: locks, store: store, keys: keys, jobs: JobGuard(), runtime: runtime)
    }

    /// - Parameter jobs: The exceptions to the rule that callers reach no internal jobs.
    package init(
        version: String, locks: LockCluster?, store: RedisClient?, keys: RQKeys = .standard, jobs: JobGuard,
        runtime: any Runtime = LiveRuntime()
    ) {
        self.jobs = jobs
        self.version = version
        self.locks = locks
        self.store = store
        self.keys = keys
        self.runtime = runtime
    }

    /// Answers one message. For the stateless protocol, cancelling the task cancels the call.
    package func answer(_ request: Request) async -> Answer {
        let message: RPCMessage
        do {
            message = try RPCMessage(try JSONValue(exactly: request.body))
        } catch {
            return Self.refusal(error as? RPCError ?? RPCError(.notJSON, "\(error)"))
        }
        let revision = request.header("MCP-Protocol-Version")
        if let revision, !Revision.all.contains(revision) {
            return Self.refusal(
                RPCError(
                    .unsupportedRevision, "this server does not speak \(revision.prefix(40))",
                    data: [
                        "supported": .array(Revision.all.map { .string($0) }),
                        "requested": .string(String(revision.prefix(40))),
                    ]), to: message)
        }
        if revision == Revision.stateless || message.parameters?["_meta"]?[MetaKey.revision] != nil {
            return await answerWithoutSession(message, request)
        }
        return await answerInSession(message, request)
    }

    /// Ends a session and releases its locks, as the client asks with DELETE.
    /// - Returns: false if the caller has no such session.
    package func end(session id: String, of caller: String) async -> Bool {
        let session = state.withLock { state in
            state.sessions[id]?.caller == caller ? state.sessions.removeValue(forKey: id) : nil
        }
        await session?.close()
        return session != nil
    }

    /// Ends sessions that nobody uses any more, and those of callers who may not go on.
    package func sweep(_ isAllowed: (String) -> Bool) async {
        let ended = state.withLock { state in
            let ended = state.sessions.filter { _, session in
                !isAllowed(session.caller) || session.isIdle(for: Self.longestSilence, at: runtime.now)
            }
            for id in ended.keys { state.sessions[id] = nil }
            return Array(ended.values)
        }
        for session in ended { await session.close() }
    }

    /// Releases all locks. Later messages are refused.
    package func close() async {
        let sessions = state.withLock { state in
            state.isClosed = true
            defer { state.sessions = [:] }
            return Array(state.sessions.values)
        }
        await withDiscardingTaskGroup { group in
            for session in sessions { group.addTask { await session.close() } }
        }
    }

    private func answerWithoutSession(_ message: RPCMessage, _ request: Request) async -> Answer {
        guard case .request(_, let method, let parameters) = message else { return Answer(status: 202) }
        let expected = [
            ("MCP-Protocol-Version", parameters["_meta"]?[MetaKey.revision]?.string), ("Mcp-Method", method),
            ("Mcp-Name", method == "tools/call" ? parameters["name"]?.string : nil),
        ]
        for (name, value) in expected {
            guard let sent = request.header(name), ParameterHeaders.decoded(sent) != value else { continue }
            return Self.refusal(RPCError(.headerMismatch, "the header \(name) and the message differ"), to: message)
        }
        do {
            let session = try session("caller \(request.caller)", of: request.caller, isShared: true)
            let reply = await session.answer(message, check: request.check)
            return Answer(status: reply?.failure.map(Self.status) ?? 200, body: reply?.json)
        } catch { return Self.refusal(error, to: message, status: 503) }
    }

    private func answerInSession(_ message: RPCMessage, _ request: Request) async -> Answer {
        let id = request.header("Mcp-Session-Id")
        if case .request(_, "initialize", _) = message, id == nil {
            let id = runtime.randomHex(bytes: 16)
            do {
                let reply = await (try session(id, of: request.caller, isShared: false)).answer(
                    message, check: request.check)
                return Answer(status: 200, session: id, body: reply?.json)
            } catch { return Self.refusal(error, to: message, status: 503) }
        }
        guard let id else {
            return Self.refusal(
                RPCError(.invalidRequest, "begin with initialize, and send Mcp-Session-Id of its answer"), to: message)
        }
        guard let session = state.withLock({ $0.sessions[id] }), session.caller == request.caller else {
            return Self.refusal(
                RPCError(.invalidRequest, "the session has ended: begin a new one with initialize"), to: message,
                status: 404)
        }
        guard let reply = await session.answer(message, check: request.check) else { return Answer(status: 202) }
        return Answer(status: 200, body: reply.json)
    }

    private func session(_ id: String, of caller: String, isShared: Bool) throws(RPCError) -> MCPSession {
        let made: Result<MCPSession, RPCError> = state.withLock { state in
            if let known = state.sessions[id] { return .success(known) }
            guard !state.isClosed else { return .failure(RPCError(.internalError, "this server is closing")) }
            guard state.sessions.count < Self.mostSessions else {
                return .failure(RPCError(.internalError, "\(Self.mostSessions) sessions are open: try again later"))
            }
            let tools = HoldfastTools(locks: locks, store: store, keys: keys, isShared: isShared, jobs: jobs)
            do {
                let session = try MCPSession(caller: caller, version: version, tools: tools, runtime: runtime)
                state.sessions[id] = session
                return .success(session)
            } catch { return .failure(RPCError(.internalError, "\(error)")) }
        }
        return try made.get()
    }

    private static func refusal(_ error: RPCError, to message: RPCMessage? = nil, status: Int? = nil) -> Answer {
        var id = JSONValue.null
        if case .request(let own, _, _)? = message { id = own }
        return Answer(
            status: status ?? Self.status(error), body: RPCMessage.response(id: id, .failure(error)).json)
    }

    /// The HTTP status that the stateless protocol wants for an error.
    private static func status(_ error: RPCError) -> Int {
        switch error.code {
        case .unknownMethod: 404
        case .internalError: 200
        default: 400
        }
    }
}

extension RPCMessage {
    fileprivate var parameters: JSONValue? {
        switch self {
        case .request(_, _, let parameters), .notification(_, let parameters): parameters
        case .response: nil
        }
    }

    fileprivate var failure: RPCError? {
        if case .response(_, .failure(let error)) = self { error } else { nil }
    }
}
