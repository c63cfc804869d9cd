/// The tools of an agent, each under its own name.
public struct ToolSet: Sendable {
    public enum Mistake: Error, Sendable, Hashable, CustomStringConvertible {
        case duplicateName(String)
        case badName(String)
        case badParameters(tool: String, String)

        public var description: String {
            switch self {
            case .duplicateName(let name): "two tools are named \(name); names must be unique"
            case .badName(let name):
                "tool name \(String(reflecting: name)) refused: use 1 to 64 of a-z, A-Z, 0-9, _ and -"
            case .badParameters(let tool, let reason): "the tool \(tool) is refused: \(reason)"
            }
        }
    }

    public let tools: [AnyTool]
    private let byName: [String: AnyTool]

    public static let empty = ToolSet()

    private init() {
        tools = []
        byName = [:]
    }

    public init(_ tools: [any Tool]) throws(Mistake) {
        var erased: [AnyTool] = []
        var byName: [String: AnyTool] = [:]
        for tool in tools {
            let tool = tool as? AnyTool ?? AnyTool(tool)
            guard Self.isName(tool.name) else { throw .badName(tool.name) }
            guard byName[tool.name] == nil else { throw .duplicateName(tool.name) }
            guard case .object = tool.parameters.shape else {
                throw .badParameters(tool: tool.name, "its parameters must be an object")
            }
            if let mistake = tool.parameters.mistakes.first { throw .badParameters(tool: tool.name, mistake) }
            if let mistake = tool.rules.mistake { throw .badParameters(tool: tool.name, mistake) }
            erased.append(tool)
            byName[tool.name] = tool
        }
        self.tools = erased
        self.byName = byName
    }

    public subscript(name: String) -> AnyTool? { byName[name] }

    /// Finds the tool for a call, and checks the arguments.
    ///
    /// - Returns: the tool, and its arguments with defaults filled in.
    /// - Throws: `ToolError.refused`, with a message that lets the model correct its call.
    package func resolve(_ call: ToolCall) throws(ToolError) -> (AnyTool, JSONValue) {
        guard let tool = self[call.tool] else {
            let names = tools.map(\.name).joined(separator: ", ")
            throw .refused("there is no tool named \(call.tool); the tools are: \(names.isEmpty ? "none" : names)")
        }
        let arguments: JSONValue
        do {
            arguments = try tool.parameters.checked(try JSONValue(exactly: call.givenArguments))
        } catch let error as JSONValue.NotJSON {
            throw .refused("the arguments of \(call.tool) are \(error)")
        } catch {
            throw .refused("the arguments of \(call.tool) are wrong: \(error)")
        }
        if let number = Self.roundedDecimal(in: call, tool.parameters) {
            throw .refused("\(call.tool) would get \(number.excerpt) rounded: write at most 15 digits")
        }
        return (tool, arguments)
    }

    private static func roundedDecimal(in call: ToolCall, _ parameters: JSONSchema) -> String? {
        guard case .object(let properties) = parameters.shape else { return nil }
        let sources = properties.filter(\.schema.hasDecimals).compactMap { JSONSource(call.givenArguments)[$0.name] }
        return sources.flatMap { JSONLayout($0).numbers.values.joined() }.first { !JSONValue.keepsDigits(of: $0) }
    }

    /// Whether the APIs of models accept a tool with this name.
    package static func isName(_ name: String) -> Bool {
        (1...64).contains(name.utf8.count)
            && name.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                    UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: "-"):
                    true
                default: false
                }
            }
    }
}
