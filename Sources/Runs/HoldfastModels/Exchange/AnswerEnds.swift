/// Whether a server gives the reason why its answers end, learned from them.
///
/// Gateways close a stream properly also when the model's server has cut it, and vLLM and Ollama abort answers without
/// an error. Only the missing reason shows that, but a few servers never give one.
enum AnswerEnds: Sendable {
    case unknown
    case withoutReason
    case withReason

    /// - Parameters:
    ///   - tools: Those that the model was offered.
    ///   - canAskAgain: Whether a first answer without a reason can be compared with a second one.
    /// - Returns: the answer with a reason, or nil if it may have been cut.
    mutating func whole(_ response: ModelResponse, tools: [AnyTool], canAskAgain: Bool) -> ModelResponse? {
        guard response.finishReason == .missing else {
            self = .withReason
            return response
        }
        let isUsual: Bool = self == .withoutReason || self == .unknown && !canAskAgain
        if self == .unknown { self = .withoutReason }
        guard isUsual || response.calls.last.map({ Self.isWhole($0, tools) }) == true else { return nil }
        var response: ModelResponse = response
        response.finishReason = response.calls.isEmpty ? .stop : .toolCalls
        return response
    }

    /// A call that was cut after its name has the arguments `{}`. That is all that a tool without arguments needs.
    private static func isWhole(_ call: ToolCall, _ tools: [AnyTool]) -> Bool {
        guard let arguments = (try? JSONValue(text: call.arguments))?.object else { return false }
        return !arguments.isEmpty
            || tools.contains { $0.name == call.tool && $0.parameters.json["properties"] == [:] }
    }
}

extension Learned<AnswerEnds> {
    func whole(_ response: ModelResponse, tools: [AnyTool], from baseURL: String, _ retry: CallRetry)
        -> ModelResponse?
    {
        var ends: AnswerEnds = self[baseURL] ?? .unknown
        defer { self[baseURL] = ends }
        return ends.whole(response, tools: tools, canAskAgain: retry.attempts > 1)
    }
}

extension ModelResponse.FinishReason {
    /// An answer has ended without a reason. ``AnswerEnds`` replaces it.
    static let missing: Self = .other("")
}
