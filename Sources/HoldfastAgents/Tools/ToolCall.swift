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
}

/// The position of a call in its run.
public struct ToolContext: Sendable, Hashable {
    public let runID: String
    /// The number of the model's turn that asked for the call, from 1.
    public let step: Int
    /// The index of the call among the calls of its turn, from 0.
    public let index: Int
    /// The number of the try, from 1. A call whose outcome is unknown is repeated at the same position.
    public let attempt: Int
    /// How many tokens a durable run may still use. Nil if they are not limited.
    var tokens: Int?
    /// Whether an earlier attempt of this call has ended without a known outcome.
    var mayHaveActed: Bool = false

    public init(runID: String, step: Int, index: Int, attempt: Int = 1) {
        self.runID = runID
        self.step = step
        self.index = index
        self.attempt = attempt
    }

    /// The key under which the effect of the call is committed at most once.
    ///
    /// The key is the position of the call, `run:step:index`, and does not depend on the arguments. So two calls with
    /// the same arguments have two effects, and a run that is executed again under the same id uses the same keys. The
    /// last two parts are numbers, so the keys of different runs are always different.
    public var idempotencyKey: String { "\(runID):\(step):\(index)" }
}

extension ToolContext {
    /// Calls a program or a server whose refusals speak of one attempt only. After an attempt that may have taken
    /// effect, the model must not read that nothing happened: it would make the call again under a new key.
    package func doubtingRefusals(_ call: () async throws -> JSONValue) async throws -> JSONValue {
        do { return try await call() } catch let error as ToolError where mayHaveActed && error.outcome == .notApplied {
            throw ToolError.outcomeUnknown("an earlier try may have taken effect, and this one was refused: \(error)")
        }
    }
}
