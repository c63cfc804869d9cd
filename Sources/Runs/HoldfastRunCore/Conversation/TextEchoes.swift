/// What providers want back with their answers without calls, for which a ``Message`` has no room.
package struct TextEchoes: Sendable {
    /// By the text of the answer, oldest first.
    private var echoes: [String: [JSONValue]] = [:]

    package init() {}

    /// Reads what ``memory(of:)`` has written.
    package init(memory: [UInt8]) {
        for message in (try? JSONValue(bytes: memory))?.array ?? [] { add(message["echo"], message["text"]?.string) }
    }

    package func adding(_ steps: [AgentStep]) -> TextEchoes {
        var all = self
        for step in steps { all.add(step.response.echo, step.response.text) }
        return all
    }

    /// The echoes by the places of their messages. None is used twice, because servers refuse a repeated item.
    package func places(in messages: [Message]) -> [Int: JSONValue] {
        if echoes.isEmpty { return [:] }
        var left = echoes
        var found: [Int: JSONValue] = [:]
        for place in messages.indices.reversed() {
            guard case .assistant(let text?, let calls) = messages[place], calls.isEmpty else { continue }
            found[place] = left[text]?.popLast()
        }
        return found
    }

    package func filter(_ isKept: (JSONValue) -> Bool) -> TextEchoes {
        var kept = self
        kept.echoes = echoes.mapValues { $0.filter(isKept) }
        return kept
    }

    /// The stored form of a conversation.
    package func memory(of messages: [Message]) -> String {
        var stored = messages.map(\.json)
        for (place, echo) in places(in: messages) {
            stored[place] = .object((stored[place].object ?? [:]).merging(["echo": echo]) { $1 })
        }
        return JSONValue.array(stored).text
    }

    /// A run that was resumed finds its own answers in the memory too.
    private mutating func add(_ echo: JSONValue?, _ text: String?) {
        guard let echo, let text, echoes[text]?.contains(echo) != true else { return }
        echoes[text, default: []].append(echo)
    }
}
