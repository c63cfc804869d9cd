/// Cuts results that are too long for a model, and gives it a tool with which it reads on.
struct LongResults: Sendable {
    private static let toolName: String = "read_result"
    /// The room for the note below a part.
    private static let noteBytes: Int = 120

    /// The whole texts by their names. A name is derived from the call's key, so a note that the thread remembers from
    /// an earlier run leads to no result of this one.
    private var texts: [String: String] = [:]

    /// - Parameter key: The idempotency key of the call.
    mutating func cut(_ text: String, to limit: Int, key: String) -> String {
        guard text.utf8.count > limit else { return text }
        let name: String = String(RunNames.digest(key).prefix(8))
        texts[name] = text
        return Self.part(of: text, named: name, from: 0, limit)
    }

    /// Cuts a message again, after the model could not read the conversation.
    func shorten(_ message: String, to limit: Int) -> String {
        guard message.utf8.count > limit else { return message }
        let end: String = String(decoding: message.utf8.suffix(Self.noteBytes), as: UTF8.self)
        let note = end.firstMatch(of: /\n\[cut: (\d+) bytes in all(?:; \w+ (\w+) from \d+ has more)?\]$/)?.output
        let kept: String = String(decoding: message.utf8.prefix(limit), as: UTF8.self)
        if let name = note?.2.map(String.init), let text = texts[name],
            text.utf8.starts(with: message.utf8.prefix(limit))
        {
            return Self.part(of: text, named: name, from: 0, limit)
        }
        return kept + "\n[cut: \(note.map { String($0.1) } ?? String(message.utf8.count)) bytes in all]"
    }

    /// The agent's tools, and the one that reads on if a result was cut.
    func offered(with tools: ToolSet, limit: Int) -> ToolSet {
        guard !texts.isEmpty, tools[Self.toolName] == nil else { return tools }
        let reader: AnyTool = AnyTool(
            name: Self.toolName, description: "Reads on in a result that was cut. The note at its end says how.",
            parameters: .object([
                .required("result", .string(description: "The name in the note")),
                .required("from", .integer(0...Int64.max, description: "The number of the first byte")),
            ]), effect: .pure
        ) { [texts] arguments, _ in
            let (name, start) = (arguments["result"]?.string ?? "", Int(arguments["from"]?.integer ?? 0))
            guard let text = texts[name] else { throw ToolError.refused("this run has no cut result \(name)") }
            guard start < text.utf8.count else { throw ToolError.refused("it has only \(text.utf8.count) bytes") }
            return .string(Self.part(of: text, named: name, from: start, max(4, limit - Self.noteBytes)))
        }
        return (try? ToolSet(tools.tools + [reader])) ?? tools
    }

    /// A part begins and ends with a whole character.
    private static func part(of text: String, named name: String, from start: Int, _ limit: Int) -> String {
        let bytes: [UInt8] = Array(text.utf8)
        func boundary(_ offset: Int) -> Int {
            var offset: Int = min(offset, bytes.count)
            while offset > 0, offset < bytes.count, UTF8.isContinuation(bytes[offset]) { offset -= 1 }
            return offset
        }
        let first: Int = boundary(start)
        let end: Int = boundary(first + limit)
        let part: String = String(decoding: bytes[first..<end], as: UTF8.self)
        guard end < bytes.count else { return part }
        return part + "\n[cut: \(bytes.count) bytes in all; \(toolName) \(name) from \(end) has more]"
    }
}
