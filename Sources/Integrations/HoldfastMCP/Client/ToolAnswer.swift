import HoldfastAgents

/// The result of a `tools/call`, for a model.
enum ToolAnswer {
    /// The official SDKs report wrong arguments with these words, before they call the tool.
    private static let beforeTheCall: [String] = [
        "Input validation error: ", "MCP error -32602: Input validation error", "MCP error -32602: Invalid arguments",
    ]

    /// - Parameters:
    ///   - limit: The most bytes of text. The rest is cut.
    ///   - refusals: An error that contains one of these texts says that the tool has done nothing.
    /// - Throws: `ToolError` with the server's words if the tool reports an error. MCP does not say whether that came
    ///   before or after the effect, so without proof the outcome is unknown.
    static func read(_ result: JSONValue, limit: Int, isPure: Bool = true, refusals: [String] = []) throws(ToolError)
        -> JSONValue
    {
        if result["resultType"]?.string == "input_required" {
            throw .refused("the tool wants to ask a person something, which agents cannot do")
        }
        let items: [JSONValue] = result["content"]?.array ?? []
        // Shorter data does no harm, and could occur in a text by chance.
        let encoded: [String] = items.compactMap { $0["data"]?.string ?? $0["resource"]?["blob"]?.string }
            .filter { $0.utf8.count >= 64 }
        let content: [JSONValue] = items.filter { ModelAttachment.base64(in: $0) == nil }
            .map { removing(encoded, from: shown($0)) }
        if result["isError"]?.bool == true {
            let texts = content.compactMap(\.string)
            let message = texts.isEmpty ? result.excerpt : texts.joined(separator: "\n")
            let isRefusal: Bool =
                isPure || result["_meta"]?[MetaKey.refused] == true || isAboutArguments(message)
                || refusals.contains { !$0.isEmpty && message.contains($0) }
            throw ToolError(cut(message, limit).string ?? message, outcome: isRefusal ? .notApplied : .unknown)
        }
        var value: JSONValue = content.count == 1 ? content[0] : .array(content)
        if let sent = result["structuredContent"], sent != .null {
            let structured: JSONValue = removing(encoded, from: sent)
            value = repeats(content, structured) ? structured : ["content": value, "structuredContent": structured]
        }
        let text: String = value.string ?? value.text
        if text.utf8.count > limit { value = cut(text, limit) }
        let files: [JSONValue] = items.filter { ModelAttachment.base64(in: $0) != nil }
        return files.isEmpty ? value : .array((value == [] ? [] : [value]) + files)
    }

    private static func isAboutArguments(_ message: String) -> Bool {
        beforeTheCall.contains(where: message.hasPrefix)
            || message.prefixMatch(of: /Error executing tool \S+: \d+ validation errors? for \S+Arguments\n/) != nil
    }

    /// Whether the content only repeats the structured result, as MCP advises for older clients. Python's SDK wraps a
    /// result that is no object, and writes each element of a list as a text. The elements may be content themselves.
    private static func repeats(_ content: [JSONValue], _ structured: JSONValue) -> Bool {
        let wrapped: [JSONValue] = structured["result"].map { [$0] + ($0.array ?? []) } ?? []
        let known: Set<JSONValue> = Set([structured] + wrapped + wrapped.map(shown))
        return content.allSatisfy { item in
            known.contains(item) || item.string.flatMap { try? JSONValue(text: $0) }.map(known.contains) == true
        }
    }

    /// A text as it is; other content, such as sound, without its data, which a model could not read.
    private static func shown(_ item: JSONValue) -> JSONValue {
        if item["type"]?.string == "text", let text = item["text"] { return text }
        guard case .object(var members) = item else { return item }
        if let data = members["data"]?.string {
            members["data"] = .string(placeholder(for: data))
        }
        if let blob = members["resource"]?["blob"]?.string, case .object(var resource)? = members["resource"] {
            resource["blob"] = .string(placeholder(for: blob))
            members["resource"] = .object(resource)
        }
        return .object(members)
    }

    /// Takes the Base64 of the content's files out of a value that repeats it, where it would crowd out the rest.
    private static func removing(_ encoded: [String], from value: JSONValue) -> JSONValue {
        if encoded.isEmpty { return value }
        switch value {
        case .array(let elements): return .array(elements.map { removing(encoded, from: $0) })
        case .object(let members): return .object(members.mapValues { removing(encoded, from: $0) })
        case .string(var text):
            if encoded.contains(text) { return .string(placeholder(for: text)) }
            for data in encoded where text.utf8.count > data.utf8.count {
                text = text.replacing(data, with: placeholder(for: data))
            }
            return .string(text)
        default: return value
        }
    }

    private static func placeholder(for data: String) -> String { "(\(data.utf8.count) bytes in base64, not shown)" }

    private static func cut(_ text: String, _ limit: Int) -> JSONValue {
        let count = text.utf8.count
        if count <= limit { return .string(text) }
        let beginning = String(decoding: text.utf8.prefix(limit), as: UTF8.self)
        return .string(beginning + "\n(The rest is not shown: the result has \(count) bytes.)")
    }
}
