public import HoldfastAgents
import HoldfastProcess
public import HoldfastRuntime
import Synchronization

/// A client of one MCP server. It offers the server's tools to agents.
///
///     let files = MCPClient(command: ["npx", "-y", "@modelcontextprotocol/server-filesystem", "/srv/data"])
///     let tools = try await files.tools(effects: ["read_text_file": .pure])
///     let agent = Agent(model: model, tools: try ToolSet(tools))
///
/// The server is started, or connected to, when it is first needed, and again after it has ended. A server speaks the
/// stateless protocol 2026-07-28, or an older one down to 2024-11-05.
public final class MCPClient: Sendable {
    private enum Address: Sendable {
        case program(Command)
        case url(String, headers: [String: String])
    }

    private let address: Address
    private let limits: MCPLimits
    private let runtime: any Runtime
    private let guardian = GroupGuard()
    private let opening = AsyncSemaphore()

    private struct State {
        var session: ClientSession?
        var isClosed = false
    }
    private let state = Mutex(State())

    /// The variables that a program gets from this process. Others may hold secrets, so the caller must name them.
    private static let harmless = ["HOME", "LANG", "LOGNAME", "PATH", "SHELL", "TERM", "TMPDIR", "USER"]

    /// A server that is a program. It talks over standard input and output, and ends with this process at the latest.
    ///
    /// - Parameters:
    ///   - command: The program and its arguments.
    ///   - environment: Its variables. From this process it gets only `PATH`, `HOME` and others that hold no secrets.
    ///   - directory: Its working directory; nil means that of this process.
    public init(
        command: [String], environment: [String: String] = [:], directory: String? = nil,
        limits: MCPLimits = MCPLimits(), runtime: any Runtime = LiveRuntime()
    ) {
        var program = Command(command.first ?? "", Array(command.dropFirst()))
        let own = Self.harmless.compactMap { name in Environment.variable(name).map { (name, $0) } }
        program.environment = .only(
            Dictionary(own) { first, _ in first }.merging(environment) { _, given in given })
        program.directory = directory
        address = .program(program)
        self.limits = limits
        self.runtime = runtime
    }

    /// A server with a URL (streamable HTTP).
    ///
    /// - Parameter headers: Sent with every request, for example `Authorization`.
    public init(
        url: String, headers: [String: String] = [:], limits: MCPLimits = MCPLimits(),
        runtime: any Runtime = LiveRuntime()
    ) {
        address = .url(url, headers: headers)
        self.limits = limits
        self.runtime = runtime
    }

    deinit { state.withLock { $0.session }?.transport.abandon() }

    /// The tools that the server has now.
    ///
    /// A call fails if the server has removed the tool since, or if it now says something else about repeated calls.
    ///
    /// - Parameters:
    ///   - effects: What happens when a tool is called twice, by the server's names. Other tools are unprotected: when
    ///     it is not known whether a call took effect, the run stops and asks a person.
    ///   - trustsAnnotations: Whether to believe the server. Then tools with `readOnlyHint` are pure, and tools with
    ///     `idempotentHint` are idempotent, if `effects` does not name them.
    /// - Throws: ``MCPError``
    public func tools(
        effects: [String: ToolEffect] = [:], trustsAnnotations: Bool = false
    ) async throws -> [AnyTool] {
        try await namedTools(effects: effects, trustsAnnotations: trustsAnnotations).map(\.tool)
    }

    /// Like ``tools(effects:trustsAnnotations:)``.
    /// - Parameter refusals: An error of a tool that contains one of these texts says that it has done nothing. After
    ///   any other error, the outcome of a call with an effect is unknown.
    public func tools(
        effects: [String: ToolEffect] = [:], trustsAnnotations: Bool = false, refusals: [String]
    ) async throws -> [AnyTool] {
        try await namedTools(effects: effects, trustsAnnotations: trustsAnnotations, refusals: refusals).map(\.tool)
    }

    /// The same tools, each with the name that the server has for it.
    package func namedTools(
        effects: [String: ToolEffect], trustsAnnotations: Bool,
        otherwise: ToolEffect = .unprotected(onUnknown: .askHuman), refusals: [String] = []
    ) async throws -> [(name: String, tool: AnyTool)] {
        let rules = EffectRules(effects: effects, trustsAnnotations: trustsAnnotations, otherwise: otherwise)
        var definitions = try await session().tools()
        if case .url = address { definitions.removeAll { ParameterHeaders(schema: $0.parameters) == nil } }
        try rules.check(against: definitions)
        var names = ModelNames()
        return definitions.map { definition in
            let effect = rules.effect(of: definition)
            var tool = AnyTool(
                name: names.name(for: definition.name), description: definition.description,
                parameters: .verbatim(definition.modelParameters), effect: effect,
                timeLimit: limits.callWithProgress ?? limits.call
            ) { arguments, context in
                let result: JSONValue = try await self.call(definition.name, arguments, context) {
                    rules.effect(of: $0) == effect
                }
                return try ToolAnswer.read(
                    result, limit: self.limits.result, isPure: effect == .pure, refusals: refusals)
            }
            tool.parameterLayout = definition.layout
            return (definition.name, tool)
        }
    }

    /// Ends the connection, and the server if it is a program. Calls that still run fail.
    public func close() async {
        let session = state.withLock { state in
            state.isClosed = true
            return state.session.take()
        }
        await session?.transport.close()
    }

    private func call(
        _ name: String, _ arguments: JSONValue, _ context: ToolContext, keepsPromise: (ToolDefinition) -> Bool
    ) async throws(ToolError) -> JSONValue {
        let result: JSONValue
        do throws(MCPError) {
            do throws(MCPError) {
                result = try await callOnce(name, arguments, context, keepsPromise)
            } catch {
                // The server had ended before it got the call, or had forgotten the session.
                guard error.kind == .ended, !error.mayHaveActed else { throw error }
                result = try await callOnce(name, arguments, context, keepsPromise)
            }
        } catch {
            throw ToolError(error.message, outcome: error.mayHaveActed ? .unknown : .notApplied)
        }
        return result
    }

    private func callOnce(
        _ name: String, _ arguments: JSONValue, _ context: ToolContext, _ keepsPromise: (ToolDefinition) -> Bool
    ) async throws(MCPError) -> JSONValue {
        let session = try await session()
        let tools = try await session.tools()
        guard let tool = tools.first(where: { $0.name == name }) else {
            let names = tools.map(\.name).joined(separator: ", ")
            throw MCPError(
                .invalid, "the MCP server no longer has the tool \(name); it has: \(names)", mayHaveActed: false)
        }
        guard keepsPromise(tool) else {
            throw MCPError(
                .invalid, "the MCP server has changed what it says about repeated calls of \(name)",
                mayHaveActed: false)
        }
        @Sendable func send(progressToken: JSONValue?) async throws(MCPError) -> JSONValue {
            var meta: [String: JSONValue] = [MetaKey.idempotency: .string(context.idempotencyKey)]
            meta["progressToken"] = progressToken
            return try await session.request(
                "tools/call", ["name": .string(name), "arguments": arguments], meta: meta,
                headers: ParameterHeaders(schema: tool.parameters)?.fields(for: arguments) ?? [], isRepeatable: false
            ) { ResultSource.note($0["result"]?["structuredContent"]) }
        }
        guard limits.callWithProgress != nil else { return try await send(progressToken: nil) }
        return try await session.transport.progress.run(silence: limits.call) { token throws(MCPError) in
            try await send(progressToken: token)
        }
    }

    /// The present session, or a new one if there is none or if the server has ended or hangs.
    private func session() async throws(MCPError) -> ClientSession {
        await opening.wait()
        defer { opening.signal() }
        let (current, isClosed) = state.withLock { ($0.session, $0.isClosed) }
        if isClosed { throw MCPError(.closed, "the MCP client is closed", mayHaveActed: false) }
        if let current {
            if current.transport.isOpen {
                guard current.transport.isSilent else { return current }
                if await current.isAlive() { return current }
            }
            state.withLock { $0.session = nil }
            await current.transport.close()
        }
        let session: ClientSession
        do throws(MCPError) {
            session = try await ClientSession.open(limits: limits, runtime: runtime, connect)
        } catch {
            // Nothing of the caller's request has been sent.
            throw MCPError(error.kind, error.message, mayHaveActed: false)
        }
        let isLate = state.withLock { state in
            if !state.isClosed { state.session = session }
            return state.isClosed
        }
        if isLate {
            await session.transport.close()
            throw MCPError(.closed, "the MCP client is closed", mayHaveActed: false)
        }
        return session
    }

    private func connect() async throws(MCPError) -> any Transport {
        switch address {
        case .program(let command):
            try await ProcessTransport.start(command, guardian: guardian, limits: limits, runtime: runtime)
        case .url(let url, let headers): HTTPTransport(url, headers: headers, limits: limits, runtime: runtime)
        }
    }
}
