import HoldfastAgents
import HoldfastHTTP
import HoldfastProcess
import HoldfastRuntime
import Synchronization

/// A connection to a server, with the revision that both sides speak.
final class ClientSession: Sendable {
    /// How long a server may be silent after `server/discover` before it is taken for one that does not know it.
    private static let discovery = Duration.seconds(10)
    private static let identity: JSONValue = ["name": "holdfast", "version": .string(ProgramOrigin.text)]

    private struct Listing {
        var tools: [ToolDefinition]
        var changes: Int
    }

    let transport: any Transport
    private let agreement: Agreement
    private let limits: MCPLimits
    private let runtime: any Runtime
    private let listing = Mutex<Listing?>(nil)

    /// Connects to a server, and agrees with it on a revision.
    static func open(
        limits: MCPLimits, runtime: any Runtime, _ connect: () async throws(MCPError) -> any Transport
    ) async throws(MCPError) -> ClientSession {
        var transport = try await connect()
        var handshake = Handshake()
        do throws(MCPError) {
            while true {
                if case .agreed(let agreement) = handshake.step {
                    let session = ClientSession(transport, agreement, limits, runtime)
                    await session.begin()
                    return session
                }
                // Many older servers end when the first request is another than `initialize`.
                if handshake.step == .initialize, !transport.isOpen {
                    await transport.close()
                    transport = try await connect()
                }
                try handshake.receive(await answer(of: transport, to: handshake.step, limits, runtime))
            }
        } catch {
            await transport.close()
            throw error
        }
    }

    private static func answer(
        of transport: any Transport, to step: Handshake.Step, _ limits: MCPLimits, _ runtime: any Runtime
    ) async -> Result<JSONValue, MCPError> {
        let (request, limit) = step == .discover ? (discover, min(discovery, limits.start)) : (initialize, limits.start)
        do throws(MCPError) {
            return .success(
                try await runtime.within(limit) { () async throws(MCPError) in try await transport.send(request) })
        } catch {
            return .failure(error)
        }
    }

    private static let discover = OutgoingRequest(
        method: "server/discover", parameters: ["_meta": .object(meta)], revision: Revision.stateless)

    private static let initialize = OutgoingRequest(
        method: "initialize",
        parameters: [
            "protocolVersion": .string(Revision.withSession[0]), "capabilities": [:], "clientInfo": identity,
        ])

    private static let meta: [String: JSONValue] = [
        MetaKey.revision: .string(Revision.stateless), MetaKey.client: identity, MetaKey.capabilities: [:],
    ]

    private init(_ transport: any Transport, _ agreement: Agreement, _ limits: MCPLimits, _ runtime: any Runtime) {
        self.transport = transport
        self.agreement = agreement
        self.limits = limits
        self.runtime = runtime
    }

    private func begin() async {
        if !agreement.isStateless {
            await transport.notify("notifications/initialized", [:], revision: agreement.revision)
        } else if agreement.announcesTools {
            await transport.subscribe(["_meta": .object(Self.meta), "notifications": ["toolsListChanged": true]])
        }
    }

    /// - Parameter meta: Additional members of `_meta`.
    func request(
        _ method: String, _ parameters: [String: JSONValue] = [:], meta: [String: JSONValue] = [:],
        headers: [HTTPHeaders.Field] = [], isRepeatable: Bool = true,
        onAnswer: (@Sendable (JSONSource) -> Void)? = nil
    ) async throws(MCPError) -> JSONValue {
        var parameters = parameters
        let meta = agreement.isStateless ? Self.meta.merging(meta) { own, _ in own } : meta
        if !meta.isEmpty { parameters["_meta"] = .object(meta) }
        return try await transport.send(
            OutgoingRequest(
                method: method, parameters: .object(parameters), revision: agreement.revision,
                headers: agreement.isStateless ? headers : [], isRepeatable: isRepeatable, onAnswer: onAnswer))
    }

    /// Whether the server still answers.
    func isAlive() async -> Bool {
        let method = agreement.isStateless ? "server/discover" : "ping"
        do throws(MCPError) {
            _ = try await runtime.within(limits.reply) { [self] () async throws(MCPError) in
                try await request(method)
            }
            return true
        } catch {
            return error.kind == .refused
        }
    }

    /// The tools that the server has now. Asks again only if the server has said that they changed.
    func tools() async throws(MCPError) -> [ToolDefinition] {
        let changes = transport.toolChanges
        if let known = listing.withLock({ $0 }), known.changes == changes { return known.tools }
        let tools: [ToolDefinition]
        do throws(MCPError) {
            tools = try await runtime.within(limits.reply) { [self] () async throws(MCPError) in try await list() }
        } catch {
            // The call that needs the list has not been sent.
            throw MCPError(error.kind, error.message, mayHaveActed: false)
        }
        listing.withLock { $0 = Listing(tools: tools, changes: changes) }
        return tools
    }

    private func list() async throws(MCPError) -> [ToolDefinition] {
        var tools: [ToolDefinition] = []
        var cursor: JSONValue?
        repeat {
            let answer = Mutex<JSONSource?>(nil)
            let page = try await request("tools/list", cursor.map { ["cursor": $0] } ?? [:]) { source in
                answer.withLock { $0 = source }
            }
            var sources = (answer.withLock { $0 }?["result"]?["tools"]?.elements ?? [])[...]
            guard let entries = page["tools"]?.array else {
                throw MCPError(.notUnderstood, "the MCP server lists no tools: \(page.excerpt)", mayHaveActed: false)
            }
            let known = Set(tools.map(\.name))
            var isNew = false
            for entry in entries {
                var tool = try ToolDefinition(entry)
                tool.layout = sources.popFirst()?["inputSchema"].map { JSONLayout($0) }
                if known.contains(tool.name) { continue }
                tools.append(tool)
                isNew = true
            }
            guard tools.count <= limits.tools else {
                throw MCPError(
                    .notUnderstood, "the MCP server has more than \(limits.tools) tools", mayHaveActed: false)
            }
            // Some servers name a next page behind the last one, and send the same tools again.
            cursor = isNew && page["nextCursor"] != .null ? page["nextCursor"] : nil
        } while cursor != nil
        return tools
    }
}
