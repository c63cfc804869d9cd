/// A call of a tool that a model asks for.
public struct ToolCall: Sendable, Hashable, Codable {
    /// The id that the model gave to the call. The result refers to it.
    public var id: String
    public var tool: String
    /// The arguments as the model wrote them. They should be JSON, but are not checked yet.
    public var arguments: String
    /// What the server wants back with the call in the next request, such as Gemini's thought signature. Tools do not
    /// see it.
    public var echo: JSONValue?

    public init(id: String, tool: String, arguments: String) {
        self.id = id
        self.tool = tool
        self.arguments = arguments
    }

    /// The arguments. Models may leave them out if there are none, and Groq writes `null`.
    package var givenArguments: String {
        arguments == "null" || arguments.allSatisfy(\.isWhitespace) ? "{}" : arguments
    }
}
