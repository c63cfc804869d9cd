public import HoldfastAgents

/// A model's answer to a question about documents.
public struct DocumentAnswer: Sendable, Hashable {
    /// The text, with marks such as `[2]` behind what comes from a passage.
    public var text: String
    /// The passages that the model has read. The first one has the number 1.
    public var passages: [Passage]
    /// Why the answer ends where it does. It may have been cut, or withheld.
    public var finishReason: ModelResponse.FinishReason

    /// The numbers that the text cites, in the order in which they first appear. Numbers without a passage are left
    /// out.
    public var citations: [Int] {
        var citations: [Int] = []
        for match in text.matches(of: /\[([0-9,;\s]+)\]/) {
            for number in match.output.1.split(whereSeparator: { !$0.isNumber }).compactMap({ Int($0) })
            where (1...passages.count).contains(number) && !citations.contains(number) { citations.append(number) }
        }
        return citations
    }
}
