import Foundation
import HoldfastRedis

// If a model refuses a conversation as too long, the run leaves something out and asks again. It first drops the older
// half of the earlier runs. When no earlier run is left, it cuts off the ends of long tool results. The stored
// conversation forgets the dropped runs too, unless the model never answers the shorter request.

/// Keeps the last messages of a thread for its next run, up to the limit of ``AgentMemory``.
struct RunMemory: Sendable {
    struct Stored {
        let json: String
        /// The tokens of the request for a summary.
        var usage: TokenUsage?
    }

    static let summaryPrefix: String = "Earlier in this conversation: "

    let agent: Agent
    let echoes: TextEchoes
    /// See ``RunDriver/refusedCount``.
    let refusedCount: Int?

    /// The messages with which a new run of a thread begins.
    static func recall(
        _ thread: String?, _ store: RunStore
    ) async throws(RunError) -> (messages: [Message], echoes: TextEchoes) {
        guard let thread else { return ([], TextEchoes()) }
        let reply = try await store.send(RedisCommand("HGET", RedisArgument(store.key(.thread, thread)), "memory"))
        guard let bytes = reply.bytes else { return ([], TextEchoes()) }
        return (try store.messages(inMemory: bytes, of: thread), try store.echoes(inMemory: bytes, of: thread))
    }

    /// The thread's memory after a run. Nil if the run has no thread, or failed before it began.
    func remember(_ run: RunState, _ store: RunStore) async throws(RunError) -> Stored? {
        guard let request = run.request, request.thread != nil else { return nil }
        if run.loop.messages.isEmpty {
            // A worker that cannot serve the agent has ended the run. The next run must read its input all the same.
            guard run.calls.cancellation != nil else { return nil }
            let earlier = try await Self.recall(request.thread, store)
            return Stored(json: earlier.echoes.memory(of: earlier.messages + [.user(request.input)] + run.conversation))
        }
        var run: RunState = run
        run.closeTurn()
        // The next run reads the messages that this one has not.
        let messages = run.isUnread ? run.conversation : accepted(in: run)
        // A message that the model cannot read must not push the earlier runs out of the thread.
        let said = messages.prefix(run.isUnread ? run.older : .max).filter {
            if case .system(let text) = $0 { text != agent.instructions } else { true }
        }
        // A cancelled run does not ask the model for a summary. The next run makes up for that.
        if run.isUnread || agent.memory.isSummarized && run.calls.cancellation != nil {
            return Stored(json: echoes.memory(of: said))
        }
        let (forgotten, kept) = Self.divide(said, tokens: agent.memory.tokens, keeping: messages.count - run.older)
        guard !forgotten.isEmpty, agent.memory.isSummarized else { return Stored(json: echoes.memory(of: kept)) }
        let response = await summarize(forgotten)
        let notes = Self.summary(in: response).map { [Message.system(Self.summaryPrefix + $0)] }
        return Stored(json: echoes.memory(of: (notes ?? forgotten.filter(\.isNote)) + kept), usage: response?.usage)
    }

    /// The conversation without the input that the provider has refused, with an error or in place of an answer.
    private func accepted(in run: RunState) -> [Message] {
        let messages = run.conversation
        let isFiltered = run.loop.steps.map { $0.response.finishReason == .contentFilter }
        if !isFiltered.isEmpty, !isFiltered.contains(false), run.request?.opening == nil {
            return messages.prefix(run.older) + run.inbox.map { .user($0) }
        }
        guard let end = refusedCount ?? (isFiltered.last == true ? messages.lastIndex(where: \.isAssistant) : nil)
        else { return messages }
        return RefusedInput.removed(from: messages.prefix(end)) { agent.tools[$0]?.rules.isRead == true }
            + messages.dropFirst(end)
    }

    /// Divides a conversation before a message of the user, so that calls and results stay together.
    /// - Parameter last: How many messages at the end stay in any case.
    static func divide(_ messages: [Message], tokens: Int, keeping last: Int = 0) -> (
        forgotten: [Message], kept: [Message]
    ) {
        var start = messages.count
        var size = 0
        for index in messages.indices.reversed() {
            size += messages[index].estimatedTokens
            guard index <= messages.count - last, case .user = messages[index] else { continue }
            if size > tokens, start < messages.count { break }
            start = index
        }
        // The summary of an earlier run precedes the first message of the user.
        if messages[..<start].allSatisfy(\.isNote) { start = 0 }
        return (Array(messages[..<start]), Array(messages[start...]))
    }

    /// What to forget when the model cannot read the whole conversation: the older half of the earlier runs.
    ///
    /// - Parameter earlier: The conversation before the run, with the instructions.
    /// - Returns: nil if there is nothing to forget.
    static func surplus(in earlier: ArraySlice<Message>, of agent: Agent) -> RunEvent? {
        let first = agent.instructions == nil ? 0 : 1
        let said = Array(earlier.dropFirst(first))
        if said.isEmpty { return nil }
        let forgotten = divide(said, tokens: said.reduce(0) { $0 + $1.estimatedTokens } / 2).forgotten
        return .forgot(first: first, count: forgotten.isEmpty ? said.count : forgotten.count)
    }

    /// Nil if the model fails. Then only the earlier summary stays of these messages.
    private func summarize(_ messages: [Message]) async -> ModelResponse? {
        let order = "Summarise this conversation in a few sentences. Keep names, numbers, decisions and open questions."
        let text = messages.map(\.transcript).joined(separator: "\n")
        let request = ModelRequest(messages: [.system(order), .user(text)])
        return try? await agent.model.complete(request)
    }

    private static func summary(in response: ModelResponse?) -> String? {
        // The beginning of a summary is better than none, but a refusal is not, nor an answer that was cut in thoughts.
        guard response?.finishReason != .contentFilter,
            let summary = response?.text?.trimmingCharacters(in: .whitespacesAndNewlines)
        else { return nil }
        return summary.isEmpty || WrittenThoughts.areAll(of: summary) ? nil : summary
    }
}

extension Message {
    fileprivate var isNote: Bool { if case .system = self { true } else { false } }

    /// Counts four bytes as a token, which is about right for English.
    fileprivate var estimatedTokens: Int {
        switch self {
        case .system(let text), .user(let text), .tool(_, let text): text.utf8.count / 4 + 4
        case .assistant(let text, let calls):
            calls.reduce((text?.utf8.count ?? 0) / 4 + 4) {
                $0 + ($1.tool.utf8.count + $1.arguments.utf8.count) / 4 + 8
            }
        }
    }

    fileprivate var transcript: String {
        switch self {
        case .system(let text): "Note: \(text)"
        case .user(let text): "User: \(text)"
        case .tool(_, let text): "Result: \(text)"
        case .assistant(let text, let calls):
            (["Assistant: \(text ?? "")"] + calls.map { "Call: \($0.tool) \($0.arguments)" }).joined(separator: "\n")
        }
    }
}
