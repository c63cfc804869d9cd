/// The tool calls of one answer, assembled from their pieces.
///
/// OpenAI numbers the calls, and sends the id and the name with the first piece of each. Other servers differ: Ollama
/// and Gemini send each call whole, all with the index 0 or without an index; some omit the ids, repeat the name with
/// every piece, or send the arguments as an object.
struct StreamedCalls {
    /// The members of a call, or of its function, in which Gemini's gateways put what must come back with it.
    static let signatures: Set<String> = ["extra_content", "thought_signature", "thoughtSignature"]

    private struct Call {
        let index: Int64?
        var id = ""
        var name = ""
        var arguments = ""
        var echo: [String: JSONValue] = [:]

        /// Whether nothing can follow.
        var isComplete: Bool {
            !name.isEmpty && arguments.last(where: { !$0.isWhitespace }) == "}"
                && (try? JSONValue(text: arguments)) != nil
        }

        /// Gateways send `{}` before or after the arguments, or all arguments once more.
        mutating func append(_ text: String) {
            if text.first == "{" || text.first == "\"", isComplete {
                var piece: JSONValue? = try? JSONValue(text: text)
                // LiteLLM encodes the repetition twice.
                if let inner = piece?.string { piece = try? JSONValue(text: inner) }
                if piece == [:] || piece == (try? JSONValue(text: arguments)) { return }
                if arguments == "{}" { arguments = "" }
            }
            arguments += text
        }
    }

    private var calls: [Call] = []

    /// Adds a call that arrived in one piece.
    mutating func add(whole piece: JSONValue) throws(ModelError) {
        try append(index: nil)
        merge(piece, into: calls.count - 1)
    }

    /// Adds a piece of a call.
    mutating func add(_ piece: JSONValue) throws(ModelError) {
        let index = piece["index"]?.integer
        let place: Int
        if let known = calls.lastIndex(where: { index == nil || $0.index == index }),
            !begins(piece, after: calls[known])
        {
            place = known
        } else if continuesLastCall(piece) {
            place = calls.count - 1
        } else {
            try append(index: index)
            place = calls.count - 1
        }
        merge(piece, into: place)
    }

    /// Nebius and Cerebras count some pieces of arguments as if they were calls.
    private func continuesLastCall(_ piece: JSONValue) -> Bool {
        (piece["id"]?.string ?? "").isEmpty && (piece["function"]?["name"]?.string ?? "").isEmpty
            && calls.last.map { !$0.name.isEmpty && !$0.isComplete } == true
    }

    /// Whether the piece is the first one of another call, although it has the same index.
    private func begins(_ piece: JSONValue, after call: Call) -> Bool {
        let name: String = piece["function"]?["name"]?.string ?? ""
        let id: String = piece["id"]?.string ?? ""
        if !id.isEmpty, !call.id.isEmpty, id != call.id {
            // Some servers make a new id for each piece.
            return !name.isEmpty || call.isComplete && piece["function"]?["arguments"] != ""
        }
        if name.isEmpty || call.name.isEmpty { return false }
        if call.id.isEmpty { return name != call.name || call.isComplete }
        // A server that gives ids would give one to a new call, so before its arguments a name only grows.
        if name != call.name { return call.isComplete || id.isEmpty && !call.arguments.isEmpty }
        let isBlank: Bool =
            [.null, "", "{}"].contains(piece["function"]?["arguments"] ?? .null) || call.arguments == "{}"
        return id.isEmpty && !isBlank && call.isComplete
    }

    private mutating func append(index: Int64?) throws(ModelError) {
        guard calls.count < DistinctCalls.limit else { throw DistinctCalls.tooMany }
        calls.append(Call(index: index))
    }

    private mutating func merge(_ piece: JSONValue, into place: Int) {
        if let id = piece["id"]?.string, !id.isEmpty { calls[place].id = id }
        if let name = piece["function"]?["name"]?.string {
            // llama.cpp repeats the name as it grows, and others send its fragments.
            let known: String = calls[place].name
            calls[place].name = name.hasPrefix(known) ? name : known + name
        }
        switch piece["function"]?["arguments"] {
        case .string(let text): calls[place].append(text)
        case .null, nil: break
        case .some(let value): calls[place].arguments = value.text
        }
        func signed(_ part: JSONValue?) -> [String: JSONValue] {
            (part?.object ?? [:]).filter { Self.signatures.contains($0.key) && $0.value != .null }
        }
        calls[place].echo.merge(signed(piece)) { _, new in new }
        if case let inner = signed(piece["function"]), !inner.isEmpty { calls[place].echo["function"] = .object(inner) }
    }

    /// The calls in the order of their indices.
    /// - Parameter echo: What belongs to the message and must be sent back with its calls.
    func complete(echo: [String: JSONValue]) throws(ModelError) -> [ToolCall] {
        let sorted = calls.enumerated().sorted {
            ($0.element.index ?? 0, $0.offset) < ($1.element.index ?? 0, $1.offset)
        }
        var complete: DistinctCalls = DistinctCalls()
        for (place, call) in sorted.map(\.element).enumerated() {
            // LM Studio adds an entry without anything in it.
            if call.name.isEmpty, call.arguments.isEmpty { continue }
            guard !call.name.isEmpty else { throw .malformedAnswer("tool call \(place) names no function") }
            var made = ToolCall(id: call.id, tool: call.name, arguments: call.arguments.isEmpty ? "{}" : call.arguments)
            var members: [String: JSONValue] = call.echo
            if complete.all.isEmpty, !echo.isEmpty { members["message"] = .object(echo) }
            if !members.isEmpty { made.echo = .object(members) }
            try complete.add(made)
        }
        return complete.all
    }
}
