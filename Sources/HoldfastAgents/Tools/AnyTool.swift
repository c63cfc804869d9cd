/// A tool that takes its arguments as JSON. It wraps another tool, or a closure.
public struct AnyTool: Tool {
    public let name: String
    public let description: String
    public let parameters: JSONSchema
    public let effect: ToolEffect
    public let timeLimit: Duration
    public var approval = ToolApproval.never
    public var keyLifetime: Duration = Self.usualKeyLifetime
    public var onRepeat: RepeatPolicy = .allow
    /// Whether the result of the tool is the answer of the whole run.
    var endsRun = false
    /// See ``delegating(name:description:parameters:effect:body:)``.
    var isDelegating: Bool = false
    private let body: @Sendable (JSONValue, ToolContext) async throws -> JSONValue

    /// Stripe and others keep a key for 24 hours.
    static let usualKeyLifetime: Duration = .seconds(23 * 3600)

    public init(
        name: String, description: String, parameters: JSONSchema = .object(), effect: ToolEffect,
        timeLimit: Duration = .seconds(60),
        body: @escaping @Sendable (JSONValue, ToolContext) async throws -> JSONValue
    ) {
        self.name = name
        self.description = description
        self.parameters = parameters
        self.effect = effect
        self.timeLimit = timeLimit
        self.body = body
    }

    public init(_ tool: some Tool) {
        if let same = tool as? AnyTool {
            self = same
            return
        }
        self = AnyTool(
            name: tool.name, description: tool.description, parameters: tool.parameters, effect: tool.effect,
            timeLimit: tool.timeLimit
        ) { json, context in
            try await tool.call(try Self.decode(json, for: tool), context: context)
        }
        (approval, keyLifetime, onRepeat) = (tool.approval, tool.keyLifetime, tool.onRepeat)
    }

    /// Whether a call may run at the same time as its neighbours. Jobs and other runs are started to work side by side.
    var isConcurrent: Bool {
        if case .unprotected = effect { isDelegating } else { effect == .pure || effect == .idempotent }
    }

    /// The same tool with some parts replaced.
    package func with(
        name: String? = nil, parameters: JSONSchema? = nil, effect: ToolEffect? = nil,
        body: (@Sendable (JSONValue, ToolContext) async throws -> JSONValue)? = nil
    ) -> AnyTool {
        var tool: AnyTool = AnyTool(
            name: name ?? self.name, description: description, parameters: parameters ?? self.parameters,
            effect: effect ?? self.effect, timeLimit: timeLimit, body: body ?? self.body)
        (tool.approval, tool.keyLifetime, tool.onRepeat) = (approval, keyLifetime, onRepeat)
        (tool.endsRun, tool.isDelegating) = (endsRun, isDelegating)
        return tool
    }

    public func call(_ arguments: JSONValue, context: ToolContext) async throws -> JSONValue {
        try await body(arguments, context)
    }

    private static func decode<T: Tool>(_ json: JSONValue, for tool: T) throws(ToolError) -> T.Arguments {
        do {
            return try json.decoded()
        } catch {
            throw .refused("the arguments do not fit \(tool.name): \(error)")
        }
    }
}
