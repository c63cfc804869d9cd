/// A language model, or something that acts as one.
public protocol Model: Sendable {
    /// Answers the conversation. A repeated request has no effect but its cost. A cancelled task throws
    /// `ModelError.cancelled`.
    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse

    /// Answers the conversation, and passes the text of the answer to `onText` as it arrives. A model that does not
    /// stream calls `onText` not at all.
    func complete(
        _ request: ModelRequest, onText: @escaping @Sendable (String) -> Void
    ) async throws(ModelError) -> ModelResponse
}

extension Model {
    public func complete(
        _ request: ModelRequest, onText: @escaping @Sendable (String) -> Void
    ) async throws(ModelError) -> ModelResponse {
        try await complete(request)
    }
}

/// A request to a model.
public struct ModelRequest: Sendable {
    public enum ToolChoice: Sendable, Hashable {
        /// The model decides.
        case auto
        case none
        /// The model must call a tool.
        case required
        case tool(named: String)
    }

    public var messages: [Message]
    public var tools: [AnyTool]
    public var toolChoice: ToolChoice
    /// Whether one answer may ask for several calls.
    public var allowsParallelCalls: Bool
    public var temperature: Double?
    public var maxOutputTokens: Int?
    /// The schema of the answer. Nil accepts any text.
    public var output: JSONSchema?
    /// The files for the markers in messages of the user and in results of tools.
    public var attachments: [ModelAttachment] = []
    package var echoes: TextEchoes = TextEchoes()
    /// Called before a request that failed is sent again. It must not block.
    public var onRetry: (@Sendable (ModelRetry) -> Void)?
    /// Gets the error of each model of a ``FallbackModel`` if none has answered, except the one that is thrown.
    package var onOtherFailure: (@Sendable (String) -> Void)?

    public init(
        messages: [Message], tools: [AnyTool] = [], toolChoice: ToolChoice = .auto, allowsParallelCalls: Bool = true,
        temperature: Double? = nil, maxOutputTokens: Int? = nil
    ) {
        self.messages = messages
        self.tools = tools
        self.toolChoice = toolChoice
        self.allowsParallelCalls = allowsParallelCalls
        self.temperature = temperature
        self.maxOutputTokens = maxOutputTokens
    }
}
