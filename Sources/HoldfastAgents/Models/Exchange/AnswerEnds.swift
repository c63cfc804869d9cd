/// Whether a server gives the reason why its answers end, learned from them.
///
/// Gateways close a stream properly also when the model's server has cut it, and vLLM and Ollama abort answers without
/// an error. Only the missing reason shows that, but a few servers never give one.
enum AnswerEnds: Sendable {
    case unknown
    case withoutReason
    case withReason

    /// - Parameter canAskAgain: Whether a first answer without a reason can be compared with a second one.
    /// - Returns: the answer with a reason, or nil if it may have been cut.
    mutating func whole(_ response: ModelResponse, canAskAgain: Bool) -> ModelResponse? {
        guard response.finishReason == .missing else {
            self = .withReason
            return response
        }
        let isUsual: Bool = self == .withoutReason || self == .unknown && !canAskAgain
        if self == .unknown { self = .withoutReason }
        // A call that was cut after its name has `{}` here.
        let endsWithCall: Bool =
            response.calls.last.flatMap { try? JSONValue(text: $0.arguments) }?.object?.isEmpty == false
        guard isUsual || endsWithCall else { return nil }
        var response: ModelResponse = response
        response.finishReason = response.calls.isEmpty ? .stop : .toolCalls
        return response
    }
}

extension Learned<AnswerEnds> {
    func whole(_ response: ModelResponse, from baseURL: String, _ retry: RetryPolicy) -> ModelResponse? {
        var ends: AnswerEnds = self[baseURL] ?? .unknown
        defer { self[baseURL] = ends }
        return ends.whole(response, canAskAgain: retry.attempts > 1)
    }
}

extension ModelResponse.FinishReason {
    /// An answer has ended without a reason. ``AnswerEnds`` replaces it.
    static let missing: Self = .other("")
}
