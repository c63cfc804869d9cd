import HoldfastAgents
import TestWorld

/// The calls that a run makes. In `look; pay, mail:crash` the first turn calls `look`, and the second calls `pay` and
/// `mail`. The text behind a colon is the input of the call.
struct Plan: Sendable {
    struct Call: Sendable {
        let name: String
        let input: String

        var arguments: JSONValue { ["input": .string(input)] }
    }

    let turns: [[Call]]

    init(_ text: String) {
        turns = text.split(separator: "; ").map { turn in
            turn.split(separator: ", ").map { call in
                let parts = call.split(separator: ":", maxSplits: 1).map(String.init)
                return Call(name: parts[0], input: parts.count > 1 ? parts[1] : "it")
            }
        }
    }
}

/// A model that follows a plan. Its last answer repeats all that people and tools have told it, so the end of a run
/// shows what the conversation was. A turn `model:TROUBLE` is its last answer, but fails before the upgrade.
struct PlanModel: Model {
    static let usage = TokenUsage(input: 10, output: 2)

    let input: String
    /// Where it says that it has stopped for ever. Nil after the upgrade.
    let stuck: Log<String>?

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        let own = request.messages[(request.messages.lastIndex(of: .user(input)) ?? 0)...]
        let turn = own.count { if case .assistant = $0 { true } else { false } }
        let calls = Plan(input).turns.dropFirst(turn).first ?? []
        if let call = calls.first, call.name != "model" {
            let calls = calls.enumerated().map { index, call in
                ToolCall(id: "call_\(request.messages.count)_\(index)", tool: call.name, arguments: call.arguments.text)
            }
            return ModelResponse(text: nil, calls: calls, finishReason: .toolCalls, usage: Self.usage)
        }
        if let stuck, let trouble = calls.first?.input {
            guard trouble == "crash" else {
                throw .refused(status: trouble == "outage" ? 503 : 401, message: trouble, attempts: 1)
            }
            stuck.add(input)
            try? await Gate().pass()
            throw .cancelled
        }
        let heard = request.messages.compactMap { message -> String? in
            switch message {
            case .user(let text), .tool(_, let text): text
            case .system, .assistant: nil
            }
        }
        return ModelResponse(text: heard.joined(separator: " | "), usage: Self.usage)
    }
}
