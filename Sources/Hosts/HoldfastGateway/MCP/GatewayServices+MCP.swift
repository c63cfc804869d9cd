import HTTPTypes
import HoldfastAgents
import HoldfastMCP
import Hummingbird

/// The route for agent hosts: the Model Context Protocol over streamable HTTP.
extension GatewayServices {
    var mcpEndpoints: [Endpoint] {
        [
            Endpoint(
                .post, "/mcp", .run, group: nil, "Takes a message of the Model Context Protocol.", body: .bytes,
                answers: []
            ) { call in
                let headers = call.request.headers
                var sent: MCPWebServer.Request = MCPWebServer.Request(
                    caller: call.caller.sessionOwner, body: call.bytes
                ) { name in
                    HTTPField.Name(name).flatMap { headers[$0] }
                }
                sent.check = { tool, arguments in
                    do { try await check(tool: tool, arguments, call.caller) } catch {
                        throw ToolError.refused(Refusal(error, logger).detail)
                    }
                }
                let request: MCPWebServer.Request = sent
                // Clients without a session cancel a call by closing the connection.
                guard headers[.mcpMethod] == "tools/call" else { return Response(mcp: await mcp.answer(request)) }
                return try await call.whileClientListens { Response(mcp: await mcp.answer(request)) }
            }.applyingLimits,
            Endpoint(
                .delete, "/mcp", .run, group: nil, "Ends a session of the Model Context Protocol.", answers: []
            ) { call in
                let id = call.request.headers[.mcpSession] ?? ""
                guard await mcp.end(session: id, of: call.caller.sessionOwner) else {
                    throw Refusal(.notFound, "not-found", "there is no such session")
                }
                return Response(status: .noContent)
            }.applyingLimits,
        ]
    }

    /// Applies a token's limits to a call. A tool that is not listed here is closed to tokens with limits.
    private func check(tool: String, _ arguments: JSONValue, _ caller: Caller) async throws {
        let name: String = arguments["name"]?.string ?? ""
        switch tool {
        case "acquire_lock", "release_lock", "check_lock": try caller.check(.lock, name)
        case "read_value", "write_value": try caller.check(.value, name)
        case "start_job", "get_job":
            try await check(
                job: arguments["id"]?.string, arguments["function"]?.string, in: arguments["queue"]?.string ?? "",
                caller)
        default:
            guard caller.limits.isEmpty else { throw Refusal(.forbidden, "limit", "your token may not call \(tool)") }
        }
    }
}

extension Response {
    fileprivate init(mcp answer: MCPWebServer.Answer) {
        let status = HTTPResponse.Status(code: answer.status)
        if let body = answer.body { self.init(json: body, status: status) } else { self.init(status: status) }
        if let session = answer.session { headers[.mcpSession] = session }
    }
}
