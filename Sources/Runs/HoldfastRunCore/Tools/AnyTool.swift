/// A tool that takes its arguments as JSON. It wraps another tool, or a closure.
public struct AnyTool: Tool {
    package typealias Body = @Sendable (JSONValue, ToolContext) async throws -> JSONValue

    public let name: String
    public let description: String
    public let parameters: JSONSchema
    public let timeLimit: Duration
    private var boxedRules: Boxed<ToolRules>
    /// The lock nodes for its names, if they are not left to the worker.
    package var locking: (any CallLocking)?
    /// Whether the result of the tool is the answer of the whole run.
    package var endsRun = false
    /// See ``delegating(name:description:parameters:effect:body:)``.
    package var isDelegating: Bool = false
    /// The layout of ``parameters``, if they were read from a text.
    package var parameterLayout: JSONLayout?
    /// See ``notingResultSource()``.
    package internal(set) var resultSource: ResultSource?
    private let body: Body

    public var rules: ToolRules {
        _read { yield boxedRules.value }
        set { boxedRules = Boxed(newValue) }
    }

    public var effect: ToolEffect { rules.effect }

    public var approval: ToolApproval {
        get { rules.approval }
        set { rules.approval = newValue }
    }

    public var keyLifetime: Duration {
        get { rules.keyLifetime }
        set { rules.keyLifetime = newValue }
    }

    public var retry: CallRetry? {
        get { rules.retry }
        set { rules.retry = newValue }
    }

    public var onRepeat: RepeatPolicy {
        get { rules.onRepeat }
        set { rules.onRepeat = newValue }
    }

    public var sharedNames: SharedNames {
        get { rules.names }
        set { rules.names = newValue }
    }

    public var lookUp: LookUp? {
        get { rules.lookUp }
        set { rules.lookUp = newValue }
    }

    public var undo: ToolUndo? {
        get { rules.undo }
        set { rules.undo = newValue }
    }

    package static let missingRun: ToolError = .notMade("the call's locks need a durable run")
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
        boxedRules = Boxed(ToolRules(effect: effect))
        self.timeLimit = timeLimit
        self.body = body
    }

    public init(_ tool: some Tool) {
        if let same = tool as? AnyTool {
            self = same
            return
        }
        var declared: Declarations = Declarations()
        var rules: ToolRules = ToolRules(effect: tool.effect)
        rules.approval = declared.value(tool.approval, "approval") ?? rules.approval
        rules.keyLifetime = declared.value(tool.keyLifetime, "keyLifetime") ?? rules.keyLifetime
        rules.onRepeat = declared.value(tool.onRepeat, "onRepeat") ?? rules.onRepeat
        rules.names = declared.value(tool.sharedNames, "sharedNames") ?? rules.names
        rules.retry = declared.value(tool.retry, "retry")
        rules.lookUp = declared.value(tool.lookUp, "lookUp")
        rules.undo = declared.value(tool.undo, "undo")
        self = AnyTool(
            name: tool.name, description: tool.description,
            parameters: declared.value(tool.parameters, "parameters") ?? Self.derivedParameters(of: tool),
            effect: tool.effect, timeLimit: declared.value(tool.timeLimit, "timeLimit") ?? .seconds(60)
        ) { json, context in
            try await tool.call(try Self.decode(json, for: tool), context: context)
        }
        rules.wrongDeclaration = declared.mistake
        rules.countsRows = tool is any RowCountingTool
        self.rules = rules
    }

    /// Whether a call may run at the same time as its neighbours. Jobs and other runs are started to work side by side.
    package var isConcurrent: Bool {
        if case .unprotected = effect { isDelegating } else { effect == .pure || effect == .idempotent }
    }

    /// The same tool with some parts replaced.
    package func with(
        name: String? = nil, parameters: JSONSchema? = nil, rules: ToolRules? = nil,
        body: (@Sendable (JSONValue, ToolContext) async throws -> JSONValue)? = nil
    ) -> AnyTool {
        var tool: AnyTool = AnyTool(
            name: name ?? self.name, description: description, parameters: parameters ?? self.parameters,
            effect: effect, timeLimit: timeLimit, body: body ?? self.body)
        tool.boxedRules = rules.map(Boxed.init) ?? boxedRules
        if tool.name != self.name { tool.rules.origin.names.append(self.name) }
        tool.locking = locking
        tool.parameterLayout = parameterLayout
        tool.resultSource = resultSource
        (tool.endsRun, tool.isDelegating) = (endsRun, isDelegating)
        return tool
    }

    /// The same tool with code around its own, inside of its locks.
    package func wrappingBody(
        _ wrapper: @escaping @Sendable (Body, JSONValue, ToolContext) async throws -> JSONValue
    ) -> AnyTool {
        with { [body] in try await wrapper(body, $0, $1) }
    }

    public func call(_ arguments: JSONValue, context: ToolContext) async throws -> JSONValue {
        if let mistake = rules.wrongDeclaration { throw ToolError.notMade("\(name) is refused: \(mistake)") }
        if effect != .pure { try context.bounds?.check(inner: name) }
        if rules.names.isEmpty { return try await body(arguments, context) }
        if let locking = context.locking ?? locking {
            return try await locking.call(self, arguments, context, body: body)
        }
        guard try CallNames(rules, arguments, context.values).locked.isEmpty else { throw Self.missingRun }
        return try await body(arguments, context)
    }

    private static func derivedParameters<T: Tool>(of tool: T) -> JSONSchema { JSONSchema(of: T.Arguments.self) }

    private static func decode<T: Tool>(_ json: JSONValue, for tool: T) throws(ToolError) -> T.Arguments {
        do {
            return try json.restored()
        } catch {
            throw .notMade("the arguments do not fit \(tool.name): \(error)")
        }
    }
}
