import HoldfastAgents
import HoldfastDocuments
import HoldfastHTTP
import HoldfastResources

extension AgentWorkshop {
    /// The tool with the look-up that the file gives it.
    /// - Parameter description: That of a single tool, so that the look-up asks for the key as that tool sends it.
    /// - Throws: `ToolSet.Mistake` if the tool's effect allows no look-up.
    func adding(
        _ lookUp: LookUpDescription?, to tool: AnyTool, of description: ToolDescription? = nil, in directory: String
    ) throws -> AnyTool {
        guard let lookUp else { return tool }
        let isJob: Bool = description?.job != nil || description?.celery != nil
        let body: LookUp.Body
        if var program = programTool(lookUp.reader, name: tool.name, in: directory) {
            program.looksUpJob = isJob
            body = { [program] arguments, call in lookUp.answer(try await program.call(arguments, call), key: nil) }
        } else {
            var request: HTTPTool = try httpTool(lookUp.reader, .pure)
            request.sendsAttempt = lookUp.fences == true
            let placement: KeyPlacement? = description?.idempotencyKey
            let isQuoted: Bool =
                description?.http != nil && placement == nil
                && request.request.target.arguments.contains(LookUpDescription.keyName)
            body = { [request] arguments, call in
                let key: String = isJob ? call.workName : placement?.key(of: call) ?? call.idempotencyKey
                let answer: LookUp.Answer = try await request.lookUp(lookUp, arguments, call, key: key)
                guard isQuoted, answer == .notFound else { return answer }
                // The header Idempotency-Key has quotes, and some services keep them as a part of the key.
                return try await request.lookUp(lookUp, arguments, call, key: try IdempotencyKey(key).headerText)
            }
        }
        do { return tool.with(rules: try lookUp.added(to: tool.rules, body: body)) } catch {
            throw ToolSet.Mistake.badParameters(tool: tool.name, error.description)
        }
    }
}

extension HTTPTool {
    fileprivate func lookUp(
        _ description: LookUpDescription, _ arguments: JSONValue, _ call: ToolContext, key: String
    ) async throws -> LookUp.Answer {
        var known: [String: JSONValue] = arguments.object ?? [:]
        known[LookUpDescription.keyName] = .string(key)
        let placed: [String] = request.target.arguments
        var sent: HTTPRequest = try httpRequest(.object(known.filter { placed.contains($0.key) }), call, nil)
        // An answer that a cache or the server has kept from an earlier look-up proves nothing.
        (sent.headers[FencingHeaders.key], sent.headers["Cache-Control"]) = (nil, "no-cache")
        let response: HTTPResponse = try await client.send(sent)
        if response.status == description.notFound { return .notFound }
        let text: String = response.decodedText
        guard response.head.isSuccess else {
            return .uncertain("the server answered with status \(response.status): \(text.prefix(500))")
        }
        return description.answer(
            (try? JSONValue(exactly: text)) ?? .string(text),
            key: placed.contains(LookUpDescription.keyName) ? key : nil)
    }
}
