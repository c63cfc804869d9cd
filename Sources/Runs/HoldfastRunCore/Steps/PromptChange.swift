/// How the prompt of an agent differs from the one that a run has recorded, apart from all that the two have in common.
/// So all runs have the same change if a deployment rewords the text around a customer's request.
package struct PromptChange: Sendable, Hashable {
    package let id: String
    /// Names the agent and the words.
    private let words: String

    package init(id: String, words: String) {
        self.id = id
        self.words = words
    }

    package static func isID(_ text: String) -> Bool { text.count == 12 && text.allSatisfy(\.isHexDigit) }

    /// The recorded answers may belong to another customer's prompt, so only a person lets them count.
    package var reason: String { "\(words). \(Self.advice(on: id))" }

    static func advice(on id: String) -> String {
        "If the recorded answers still hold, 'holdfast agent accept-prompt \(id)' lets all runs with this change go on"
    }
}
