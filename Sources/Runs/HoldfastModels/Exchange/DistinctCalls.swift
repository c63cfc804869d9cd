/// The calls of one answer, each only once and with an id of its own.
struct DistinctCalls {
    /// The most tool calls in one answer. More are an error of the server.
    static let limit: Int = 128
    static let tooMany: ModelError = .malformedAnswer("it asks for more than \(limit) tool calls")

    private(set) var all: [ToolCall] = []
    private var ids: Set<String> = []
    private var seen: Set<JSONValue> = []

    /// - Returns: false for a call that came before with the same id, tool and arguments. LocalAI and some gateways
    ///   send calls twice.
    @discardableResult mutating func add(_ call: ToolCall) throws(ModelError) -> Bool {
        let arguments: JSONValue = (try? JSONValue(text: call.arguments)) ?? .string(call.arguments)
        guard call.id.isEmpty || seen.insert([.string(call.id), .string(call.tool), arguments]).inserted else {
            return false
        }
        guard all.count < Self.limit else { throw Self.tooMany }
        // A result refers to its call by the id, so two calls must not share one.
        var (id, number): (String, Int) = (call.id, all.count)
        while id.isEmpty || !ids.insert(id).inserted { (id, number) = ("call_\(number)", number + 1) }
        var distinct: ToolCall = ToolCall(id: id, tool: call.tool, arguments: call.arguments)
        distinct.echo = call.echo
        all.append(distinct)
        return true
    }
}
