/// Anthropic's API accepts only 1 to 64 of `a-z A-Z 0-9 _ . -` in the names of arguments. This gives the model other
/// names for those such as `page[size]`, and translates its calls back.
struct ArgumentNames: Sendable {
    /// By tool, the model's name for each argument that needs one.
    private var aliases: [String: [String: String]] = [:]

    init(_ tools: [AnyTool]) {
        for tool in tools {
            let names: [String] = (tool.parameters.json["properties"]?.object ?? [:]).keys.sorted()
            var taken: Set<String> = Set(names)
            for name in names where !(1...64).contains(name.utf8.count) || !name.utf8.allSatisfy(Self.isAccepted) {
                let words: String = name.replacing("<", with: "_below").replacing(">", with: "_above")
                let parts: [String] = words.utf8.split { !Self.isAccepted($0) }.map {
                    String(decoding: $0, as: UTF8.self)
                }
                let stem: String = parts.isEmpty ? "argument" : String(parts.joined(separator: "_").prefix(58))
                var (alias, number): (String, Int) = (stem, 1)
                while !taken.insert(alias).inserted {
                    number += 1
                    alias = "\(stem)_\(number)"
                }
                aliases[tool.name, default: [:]][name] = alias
            }
        }
    }

    private static func isAccepted(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: ".") || ToolSet.isName(String(Unicode.Scalar(byte)))
    }

    func translate(_ request: ModelRequest) -> ModelRequest {
        guard !aliases.isEmpty else { return request }
        var request: ModelRequest = request
        request.tools = request.tools.map { tool in
            guard let names = aliases[tool.name], var schema = tool.parameters.json.object else { return tool }
            schema["properties"] = schema["properties"].map { Self.rename($0, names) }
            schema["required"] = schema["required"]?.array.map { required in
                .array(required.map { name in name.string.flatMap { names[$0] }.map(JSONValue.string) ?? name })
            }
            var renamed = tool.with(parameters: .verbatim(.object(schema)))
            renamed.parameterLayout = Self.layout(of: tool.parameters.text(tool.parameterLayout), names)
            return renamed
        }
        request.messages = request.messages.map { message in
            guard case .assistant(let text, let calls) = message else { return message }
            return .assistant(text: text, calls: calls.map { Self.rename($0, aliases[$0.tool]) })
        }
        return request
    }

    func translateBack(_ response: ModelResponse) -> ModelResponse {
        var response: ModelResponse = response
        response.calls = response.calls.map { call in
            Self.rename(call, aliases[call.tool].map { Dictionary(uniqueKeysWithValues: $0.map { ($1, $0) }) })
        }
        return response
    }

    private static func rename(_ call: ToolCall, _ names: [String: String]?) -> ToolCall {
        guard let names, let arguments = try? JSONValue(exactly: call.arguments) else { return call }
        var call: ToolCall = call
        call.arguments = layout(of: call.arguments, names).text(of: rename(arguments, names))
        return call
    }

    private static func layout(of text: String, _ names: [String: String]) -> JSONLayout {
        let orders = JSONLayout(JSONSource(text)).orders
        return JSONLayout(orders: orders.map { order in order.map { names[$0] ?? $0 } } + orders)
    }

    private static func rename(_ value: JSONValue, _ names: [String: String]) -> JSONValue {
        guard let members = value.object else { return value }
        return .object(Dictionary(members.map { (names[$0.key] ?? $0.key, $0.value) }) { first, _ in first })
    }
}
