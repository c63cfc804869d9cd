/// The answer of a callback by which a framework chooses its path, such as a guardrail. A replay takes it in place of a
/// new one. It is no step, so a deployment may add and remove such callbacks while runs wait.
package struct CallbackAnswer: Sendable, Hashable {
    private static let prefix = "holdfast: answer "

    package let key: String
    package let value: JSONValue

    package init(key: String, value: JSONValue) {
        self.key = key
        self.value = value
    }

    /// The journal has it as a patch that no code asks for.
    package var mark: RunMark { .patched(Self.prefix + JSONValue.array([.string(key), value]).text) }

    init?(patch: String) {
        guard patch.hasPrefix(Self.prefix),
            let parts = try? JSONValue(text: String(patch.dropFirst(Self.prefix.count))),
            let key = parts[0]?.string
        else { return nil }
        self.init(key: key, value: parts[1] ?? .null)
    }
}

/// The answers on which recorded steps rest. A callback whose answer has led to no step yet is asked anew.
package struct CallbackAnswers: Sendable, Hashable {
    private struct Binding: Hashable {
        let answer: CallbackAnswer
        /// That of the first step after the answer.
        let position: Int
    }

    private var binding: [Binding] = []
    private var pending: [CallbackAnswer] = []

    init() {}

    init(stored json: JSONValue?) {
        binding = (json?.array ?? []).map {
            Binding(
                answer: CallbackAnswer(key: $0[0]?.string ?? "", value: $0[1] ?? .null),
                position: Int($0[2]?.integer ?? 0))
        }
    }

    package var values: [String: JSONValue] { Dictionary(binding.map { ($0.answer.key, $0.answer.value) }) { $1 } }

    /// Nil if there are none.
    var json: JSONValue? {
        binding.isEmpty
            ? .none : .array(binding.map { [.string($0.answer.key), $0.answer.value, .integer(Int64($0.position))] })
    }

    mutating func add(_ answer: CallbackAnswer) { pending.append(answer) }

    mutating func bind(to position: Int) {
        binding += pending.map { Binding(answer: $0, position: position) }
        pending = []
    }

    func prefix(positions: Int) -> CallbackAnswers {
        var copy = CallbackAnswers()
        copy.binding = binding.filter { $0.position <= positions }
        return copy
    }
}
