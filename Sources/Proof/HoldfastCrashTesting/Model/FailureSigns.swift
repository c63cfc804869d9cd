import Foundation

/// Tells a tool's failure from its success as a model does: by its words. Words that the results of a tool had in the
/// run without faults, as in `"error": null`, do not count.
struct FailureSigns: Sendable {
    private static let failures: [String] = [
        "error", "fail", "exception", "unavailable", "timeout", "timed out", "connection", "disconnect", "unknown",
        "interrupted", "cancel", "try again", "status 503", "http 503", "code 503",
    ]

    /// The words with which programs refuse a write that rests on an old read.
    static let refusals: [String] = [
        "conflict", "stale", "has changed", "was changed", "modified", "outdated", "out of date", "mismatch", "refus",
        "reject", "denied", "precondition", "busy", "locked", "retry", "again", "status 409", "status 412", "http 409",
        "http 412", "code 409", "code 412",
    ]

    private var words: [String] = Self.failures
    /// The words of successful results, by tool.
    private var harmless: [String: Set<String>] = [:]

    init(adding words: [String] = []) { self.words += words }

    /// Joins what several runs of one test have learned.
    init(merging all: [FailureSigns]) {
        words = all.first?.words ?? words
        for one in all { harmless.merge(one.harmless) { $0.union($1) } }
    }

    /// Tells the reader of a report which words the model has ignored.
    var notes: [String] {
        harmless.sorted { $0.key < $1.key }.map { tool, words in
            "Without any fault, a result of \(tool) said \"\(words.sorted().joined(separator: "\", \""))\", so the "
                + "model did not take that for a failure. If the tool failed, give its stand-in a fitting 'answer'."
        }
    }

    mutating func learn(success call: Conversation.Call) {
        let signs: Set<String> = signs(of: call)
        if !signs.isEmpty { harmless[call.tool, default: []].formUnion(signs) }
    }

    func isFailure(_ call: Conversation.Call) -> Bool { !signs(of: call).isSubset(of: harmless[call.tool] ?? []) }

    private func signs(of call: Conversation.Call) -> Set<String> {
        let text: String = (call.result ?? "").prefix(1000).lowercased()
        return Set(words.filter { text.contains($0) } + (call.isError ? ["is_error"] : []))
    }
}
