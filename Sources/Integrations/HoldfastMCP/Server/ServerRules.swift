import HoldfastAgents

/// What a server answers to each request, without any effect. It knows nothing of earlier requests, so it serves
/// clients of the stateless protocol and of the older ones at the same time.
struct ServerRules: Sendable {
    enum Plan: Sendable, Hashable {
        case answer([String: JSONValue])
        /// - Parameter key: The key of an agent's call, if the client is one that sends it.
        case call(tool: String, arguments: JSONValue, key: String?)
    }

    /// How long clients may keep the list of tools, which never changes while the server runs.
    private static let freshness: JSONValue = 3_600_000

    var name: String
    var version: String
    var instructions: String
    var tools: [AnyTool]

    private var identity: JSONValue { ["name": .string(name), "version": .string(version)] }

    func plan(_ method: String, _ parameters: JSONValue) throws(RPCError) -> Plan {
        let isStateless = try Self.checkMeta(parameters["_meta"], method)
        switch method {
        case "server/discover" where isStateless:
            return .answer([
                "supportedVersions": .array(Revision.all.map { .string($0) }), "capabilities": ["tools": [:]],
                "instructions": .string(instructions), "ttlMs": Self.freshness, "cacheScope": "public",
            ])
        case "initialize" where !isStateless:
            let wanted = parameters["protocolVersion"]?.string ?? ""
            let revision = Revision.withSession.contains(wanted) ? wanted : Revision.withSession[0]
            return .answer([
                "protocolVersion": .string(revision), "capabilities": ["tools": [:]], "serverInfo": identity,
                "instructions": .string(instructions),
            ])
        case "ping" where !isStateless: return .answer([:])
        case "tools/list":
            var result: [String: JSONValue] = ["tools": .array(tools.map(Self.describe))]
            if isStateless { result.merge(["ttlMs": Self.freshness, "cacheScope": "public"]) { $1 } }
            return .answer(result)
        case "tools/call":
            guard let tool = parameters["name"]?.string else {
                throw RPCError(.invalidParameters, "the name of the tool is missing: give it as \"name\"")
            }
            let key = parameters["_meta"]?[MetaKey.idempotency]?.string
            return .call(tool: tool, arguments: parameters["arguments"] ?? [:], key: key)
        default: throw RPCError(.unknownMethod, "this server does not offer the method \(method)")
        }
    }

    /// Adds what every result of the stateless protocol has. Clients of older protocols ignore it.
    func complete(_ result: [String: JSONValue], for parameters: JSONValue) -> JSONValue {
        guard parameters["_meta"]?[MetaKey.revision] != nil else { return .object(result) }
        return .object(
            result.merging(["resultType": "complete", "_meta": [MetaKey.server: identity]]) { own, _ in own })
    }

    /// - Returns: Whether the request belongs to the stateless protocol.
    private static func checkMeta(_ meta: JSONValue?, _ method: String) throws(RPCError) -> Bool {
        guard let revision = meta?[MetaKey.revision] else {
            guard method != "server/discover" else {
                throw RPCError(.invalidParameters, "\(method) needs \(MetaKey.revision) in _meta")
            }
            return false
        }
        guard revision.string == Revision.stateless else {
            throw RPCError(
                .unsupportedRevision, "this server does not speak \(revision) without a session",
                data: ["supported": .array(Revision.all.map { .string($0) }), "requested": revision])
        }
        guard meta?[MetaKey.capabilities]?.object != nil else {
            throw RPCError(.invalidParameters, "\(MetaKey.capabilities) is missing in _meta: give an object")
        }
        return true
    }

    private static func describe(_ tool: AnyTool) -> JSONValue {
        let annotations: JSONValue =
            switch tool.effect {
            case .pure: ["readOnlyHint": true, "openWorldHint": false]
            case .idempotent:
                ["readOnlyHint": false, "destructiveHint": false, "idempotentHint": true, "openWorldHint": false]
            case .fenced: ["readOnlyHint": false, "destructiveHint": true, "openWorldHint": false]
            case .unprotected: ["readOnlyHint": false]
            }
        return [
            "name": .string(tool.name), "description": .string(tool.description), "inputSchema": tool.parameters.json,
            "annotations": annotations,
        ]
    }
}
