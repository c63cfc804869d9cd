package import HoldfastRuntime

/// Asks the other side whether a call has taken effect, so that an unknown outcome needs no person.
///
/// ``Answer/found(_:)`` ends the call. ``Answer/notFound`` permits another attempt of an unprotected call only if the
/// last one can no longer land. In every other case a person is asked. Only durable runs look calls up.
///
///     tool.lookUp = LookUp(landsWithin: .seconds(30)) { _, call in
///         try await bank.payment(reference: call.idempotencyKey).map { .found($0) } ?? .notFound
///     }
public struct LookUp: Sendable {
    /// New cases may be added; switch with a default.
    public enum Answer: Sendable, Hashable {
        /// The call has taken effect, and this is its result.
        case found(JSONValue)
        /// The call had not taken effect when the look-up began.
        case notFound
        /// Nothing is certain, for this reason. An error of the look-up means the same.
        case uncertain(String)
    }

    package typealias Body = @Sendable (JSONValue, ToolContext) async throws -> Answer

    /// The process that executes the body of the tool.
    package enum Sender: Sendable, Hashable {
        case worker
        /// A client of the bridge, with its name from ``ProcessWatch`` if that is known.
        case client(String?)
    }

    /// The longest time from the end of an attempt until the look-up can see its effect. Without it, "not found"
    /// permits no further attempt, unless the look-up ``fences``.
    public var landsWithin: Duration?
    /// Whether the look-up, before it answers "not found", makes the other side refuse all attempts of the call up to
    /// ``ToolContext/attempt``. The tool must send that number with its request.
    public var fences: Bool
    /// The look-up is cancelled after this time.
    public var timeLimit: Duration = .seconds(60)
    package var sender: Sender = .worker
    private var body: Body

    /// - Parameter body: Gets the arguments of the call, and the context of its last attempt.
    public init(
        landsWithin: Duration? = nil, fences: Bool = false,
        _ body: @escaping @Sendable (JSONValue, ToolContext) async throws -> Answer
    ) {
        (self.landsWithin, self.fences, self.body) = (landsWithin, fences, body)
    }

    /// The same look-up with something done before or after its body.
    func wrapped(_ wrapper: @escaping @Sendable (Body, JSONValue, ToolContext) async throws -> Answer) -> LookUp {
        var lookUp: LookUp = self
        lookUp.body = { [body] arguments, context in try await wrapper(body, arguments, context) }
        return lookUp
    }

    package func answer(_ arguments: JSONValue, _ context: ToolContext, _ runtime: any Runtime) async -> Answer {
        let raced: Raced<Answer> = await runtime.race(until: runtime.now.advanced(by: timeLimit)) { [body] in
            do { return try await body(arguments, context) } catch { return .uncertain("\(error)") }
        }
        if raced.isLate, case .uncertain = raced.value { return .uncertain("no answer within \(timeLimit)") }
        return raced.value
    }
}
