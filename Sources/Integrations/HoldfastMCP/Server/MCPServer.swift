package import HoldfastAgents
package import HoldfastRuntime
import Synchronization

/// Offers tools to any host of the Model Context Protocol: the stateless 2026-07-28, and the older ones down to
/// 2024-11-05.
///
/// It does not know how messages travel. ``serve(read:write:)`` is for standard input and output; over HTTP each
/// request goes to ``answer(_:)``.
package final class MCPServer: Sendable {
    private let rules: ServerRules
    private let tools: ToolSet
    let runtime: any Runtime
    /// Makes the keys of the calls, for clients that send none.
    private let keys: String
    private let calls = Mutex(0)

    /// - Parameter instructions: Tells the model how the tools belong together.
    /// - Throws: `ToolSet.Mistake` if two tools have the same name, or if one has a bad name or bad parameters.
    package init(
        name: String, version: String, instructions: String, tools: [AnyTool], runtime: any Runtime = LiveRuntime()
    ) throws(ToolSet.Mistake) {
        self.tools = try ToolSet(tools)
        rules = ServerRules(name: name, version: version, instructions: instructions, tools: tools)
        self.runtime = runtime
        keys = "mcp-\(runtime.randomHex(bytes: 8))"
    }

    /// Answers one message. Cancelling the task cancels the call.
    /// - Returns: nil if the message needs no answer.
    package func answer(_ message: JSONValue) async -> JSONValue? {
        do throws(RPCError) {
            return await answer(try RPCMessage(message))?.json
        } catch {
            return RPCMessage.response(id: message["id"] ?? .null, .failure(error)).json
        }
    }

    /// Throws if a caller may not call a tool with these arguments, which fit the tool's parameters.
    package typealias Check = @Sendable (_ tool: String, _ arguments: JSONValue) async throws -> Void

    func answer(_ message: RPCMessage, check: Check? = nil) async -> RPCMessage? {
        guard case .request(let id, let method, let parameters) = message else { return nil }
        do throws(RPCError) {
            let result: [String: JSONValue] =
                switch try rules.plan(method, parameters) {
                case .answer(let result): result
                case .call(let tool, let arguments, let key): try await call(tool, arguments, key, check)
                }
            return .response(id: id, .success(rules.complete(result, for: parameters)))
        } catch {
            return .response(id: id, .failure(error))
        }
    }

    private func call(
        _ name: String, _ arguments: JSONValue, _ key: String?, _ check: Check?
    ) async throws(RPCError) -> [String: JSONValue] {
        guard let tool = tools[name] else {
            let names = tools.tools.map(\.name).joined(separator: ", ")
            throw RPCError(.invalidParameters, "there is no tool \(name); the tools are: \(names)")
        }
        let context = context(key)
        do {
            let arguments = try tool.parameters.checked(arguments)
            try await check?(name, arguments)
            let value = try await runtime.within(tool.timeLimit) { () async throws(MCPError) in
                await Self.capture { try await tool.call(arguments, context: context) }
            }.get()
            return Self.result(value)
        } catch {
            var result: [String: JSONValue] = [
                "isError": true, "content": [["type": "text", "text": .string(Self.explain(error, name))]],
            ]
            if error is SchemaViolations || (error as? ToolError)?.outcome == .notApplied {
                result["_meta"] = .object([MetaKey.refused: true])
            }
            return result
        }
    }

    private static func capture(_ body: () async throws -> JSONValue) async -> Result<JSONValue, any Error> {
        do { return .success(try await body()) } catch { return .failure(error) }
    }

    private static func result(_ value: JSONValue) -> [String: JSONValue] {
        var result: [String: JSONValue] = [
            "isError": false, "content": [["type": "text", "text": .string(value.string ?? value.text)]],
        ]
        if value.object != nil { result["structuredContent"] = value }
        return result
    }

    /// Tells the model what happened and what it can do.
    private static func explain(_ error: any Error, _ name: String) -> String {
        switch error {
        case let error as SchemaViolations: "The arguments are wrong: \(error). Correct them and call \(name) again."
        case let error as ToolError where error.outcome == .notApplied: error.description
        case let error as ToolWait: "The result comes later: \(error)"
        default: "It is not known whether the call took effect: \(error). Look before you repeat it."
        }
    }

    /// The position of the call in its run, if the client is an agent that sent it. Otherwise a new one.
    private func context(_ key: String?) -> ToolContext {
        let parts = (key ?? "").split(separator: ":", omittingEmptySubsequences: false)
        if parts.count >= 3, let step = Int(parts[parts.count - 2]), let index = Int(parts[parts.count - 1]) {
            return ToolContext(runID: parts.dropLast(2).joined(separator: ":"), step: step, index: index)
        }
        let number = calls.withLock { calls in
            calls += 1
            return calls
        }
        return ToolContext(runID: keys, step: number, index: 0)
    }
}
