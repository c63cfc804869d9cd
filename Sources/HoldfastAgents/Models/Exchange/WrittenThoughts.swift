import Foundation

/// Thoughts that a server leaves in the answer, before the answer itself: `<think>…</think>`, or `<thought>` for Gemma.
///
/// Servers do so if nobody has told them how their model thinks. The opening tag is missing if it was in the prompt.
enum WrittenThoughts {
    /// The answer without them. A text that mentions the tags stays as it is, and so does one that has nothing else.
    static func removed(from response: ModelResponse) -> ModelResponse {
        let tag: String =
            response.text?.drop(while: \.isWhitespace).hasPrefix("<thought>") == true ? "thought" : "think"
        let (opening, closing) = ("<\(tag)>", "</\(tag)>")
        guard response.calls.isEmpty, let text = response.text, let end = text.firstRange(of: closing) else {
            return response
        }
        let thoughts = text[..<end.lowerBound]
        let rest = text[end.upperBound...]
        let isAlone = (thoughts.last?.isNewline ?? true) && (rest.first?.isNewline ?? true)
        let begins = thoughts.drop(while: \.isWhitespace).hasPrefix(opening)
        let answer = rest.trimmingCharacters(in: .whitespacesAndNewlines)
        guard begins || (isAlone && !thoughts.contains(opening)), !answer.isEmpty else { return response }
        var response = response
        response.text = answer
        return response
    }
}
