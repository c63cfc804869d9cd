import Foundation

/// Tells a tool's failure from its success as a model does: by its words. Words that the results of a tool had in the
/// run without faults, as in `"error": null`, do not count.
struct FailureSigns: Sendable {
    private static let words: [String] = [
        "error", "fail", "exception", "unavailable", "timeout", "timed out", "connection", "disconnect", "unknown",
        "interrupted", "cancel", "try again", "status 503", "http 503", "code 503",
    ]

    /// The words of successful results, by tool.
    private(set) var harmless: [String: Set<String>] = [:]

    mutating func learn(success call: Conversation.Call) {
        let signs: Set<String> = Self.signs(of: call)
        if !signs.isEmpty { harmless[call.tool, default: []].formUnion(signs) }
    }

    func isFailure(_ call: Conversation.Call) -> Bool { !Self.signs(of: call).isSubset(of: harmless[call.tool] ?? []) }

    private static func signs(of call: Conversation.Call) -> Set<String> {
        let text: String = (call.result ?? "").prefix(1000).lowercased()
        return Set(words.filter { text.contains($0) } + (call.isError ? ["is_error"] : []))
    }
}
