import Foundation

/// Thoughts that a server leaves in the answer, before the answer itself: `<think>…</think>`, and the marks of Gemma,
/// Nova and Amazon Bedrock, which may send several.
///
/// Servers do so if nobody has told them how their model thinks. The opening mark is missing if it was in the prompt.
package enum WrittenThoughts {
    private typealias Marks = (opening: String, closing: String)

    /// The marks whose first half can be in the prompt.
    private static let prompted: [Marks] = [("<think>", "</think>"), ("<|channel>", "<channel|>")]
    private static let marks: [Marks] = prompted + ["thinking", "thought", "reasoning"].map { ("<\($0)>", "</\($0)>") }

    /// Whether the text has nothing but thoughts.
    package static func areAll(of text: String) -> Bool {
        if let closing = leadingMarks(of: text)?.closing { return text.hasSuffix(closing) || !text.contains(closing) }
        guard let marks = prompted.first(where: { text.contains($0.closing) }), !text.contains(marks.opening),
            let end = text.firstRange(of: marks.closing)
        else { return false }
        return end.upperBound == text.endIndex && isBetweenSentences(end, in: text)
    }

    /// The answer without them. A text that mentions the marks stays as it is, and so does one that has only thoughts.
    static func removed(from response: ModelResponse) -> ModelResponse {
        guard response.calls.isEmpty, let text = response.text else { return response }
        let leading: Marks? = leadingMarks(of: text)
        guard let (opening, closing) = leading ?? prompted.first(where: { text.contains($0.closing) }),
            let end = text.firstRange(of: closing)
        else { return response }
        let thoughts = text[..<end.lowerBound]
        var rest = text[end.upperBound...]
        guard leading != nil || !thoughts.contains(opening) && isBetweenSentences(end, in: text) else {
            return response
        }
        while rest.hasPrefix(opening), let next = rest.firstRange(of: closing) { rest = rest[next.upperBound...] }
        let answer = rest.trimmingCharacters(in: .whitespacesAndNewlines)
        // Gemma's mark is followed by the name of its channel.
        let isBlank: Bool = thoughts.replacing(opening, with: "").trimmingPrefix("thought").allSatisfy(\.isWhitespace)
        if answer.isEmpty, !isBlank || leading == nil { return response }
        var response = response
        response.text = answer
        // Its author gets the whole text back. MiniMax, for example, needs its earlier thoughts.
        let message = (response.echo?["message"] ?? [:]).adding(["content": .string(text)])
        response.echo = (response.echo ?? [:]).adding(["message": message])
        return response
    }

    /// A closing mark anywhere else is part of the answer, such as a pattern in code or a string in JSON.
    private static func isBetweenSentences(_ mark: Range<String.Index>, in text: String) -> Bool {
        let (before, after): (Substring, Substring) = (text[..<mark.lowerBound], text[mark.upperBound...])
        let isPattern: Bool = [".*?", ".+?", "]*?", "\"..."].contains(where: before.hasSuffix)
        // Thoughts may mention a fence without closing it.
        let isInCode: Bool =
            !before.count { $0 == "`" }.isMultiple(of: 2) && (before.last?.isNewline != true || after.contains("`"))
        return (before.last.map { $0.isNewline || ".!?。！？".contains($0) } ?? true) && !isPattern && !isInCode
            && (try? JSONValue(text: text)) == nil
    }

    private static func leadingMarks(of text: String) -> Marks? {
        marks.first { text.drop(while: \.isWhitespace).hasPrefix($0.opening) }
    }
}
