/// OpenRouter's `reasoning_details` and LiteLLM's `thinking_blocks`. A stream has each thought in fragments, but its
/// signature fits only the whole.
enum ReasoningDetails {
    static func joined(_ fragments: [JSONValue]) -> [JSONValue] {
        var thoughts: [[JSONValue]] = []
        for fragment in fragments {
            if let last = thoughts.last?.last, continues(fragment, last) {
                thoughts[thoughts.count - 1].append(fragment)
            } else {
                thoughts.append([fragment])
            }
        }
        return thoughts.map { $0.count == 1 ? $0[0] : whole($0) }
    }

    /// Mistral streams each token of a thought as a part with a list of texts.
    static func joined(parts: [JSONValue]) -> JSONValue {
        let text = parts.compactMap { OpenAIAnswer.text($0["thinking"]) }.joined()
        return (parts.last ?? [:]).adding(["thinking": [["type": "text", "text": .string(text)]]])
    }

    private static func continues(_ fragment: JSONValue, _ last: JSONValue) -> Bool {
        ["reasoning.text", "reasoning.summary", "thinking"].contains(last["type"]?.string)
            && fragment["type"] == last["type"]
            && fragment["index"] == last["index"] && last["signature"]?.string?.isEmpty != false
    }

    private static func whole(_ fragments: [JSONValue]) -> JSONValue {
        // Some versions of LiteLLM repeat the whole thought with its signature.
        let earlier: String = fragments.dropLast().compactMap { $0["thinking"]?.string }.joined()
        if let last = fragments.last, last["signature"]?.string?.isEmpty == false, last["thinking"]?.string == earlier {
            return last
        }
        var members: StreamedMembers = StreamedMembers()
        for (name, value) in fragments.flatMap({ $0.object ?? [:] }) where value != .null {
            if ["text", "summary", "thinking"].contains(name) {
                members.append(value, to: name)
            } else {
                members.replace(name, with: value)
            }
        }
        return .object(members.joined)
    }
}
