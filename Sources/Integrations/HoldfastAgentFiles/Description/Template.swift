import HoldfastAgents

/// A text with places to fill in: `{order}` for an argument of the call, `{context.customer}` for a value of the run's
/// context, `${SHOP_TOKEN}` for a variable of the worker.
struct Template: Sendable, Hashable {
    enum Part: Sendable, Hashable {
        case text(String)
        case argument(String)
        case variable(String)
        case context(String)
    }

    struct Mistake: Error, Sendable { var message: String }

    private(set) var parts: [Part]

    init(_ text: String) throws(Mistake) {
        var parts: [Part] = []
        var literal = ""
        var rest = text[...]
        while let character = rest.popFirst() {
            let isVariable = character == "$" && rest.first == "{"
            guard isVariable || character == "{" else {
                if character == "}" { throw Mistake(message: "a closing brace has no opening one") }
                literal.append(character)
                continue
            }
            if isVariable { rest.removeFirst() }
            guard let end = rest.firstIndex(of: "}") else { throw Mistake(message: "a brace is not closed") }
            let name = String(rest[..<end])
            rest = rest[rest.index(after: end)...]
            let isName = !name.isEmpty && name.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" || $0 == "-" }
            let key: String? = isVariable ? nil : name.wholeMatch(of: /context\.(\w+)/).map { String($0.output.1) }
            guard isName || key != nil else { throw Mistake(message: "'{\(name)}' does not name an argument") }
            if !literal.isEmpty { parts.append(.text(literal)) }
            literal = ""
            parts.append(key.map(Part.context) ?? (isVariable ? .variable(name) : .argument(name)))
        }
        if !literal.isEmpty { parts.append(.text(literal)) }
        self.parts = parts
    }

    var arguments: [String] { parts.compactMap { if case .argument(let name) = $0 { name } else { nil } } }
    var variables: [String] { parts.compactMap { if case .variable(let name) = $0 { name } else { nil } } }
    var contextNames: [String] { parts.compactMap { if case .context(let name) = $0 { name } else { nil } } }

    /// The template with the values of a context as text.
    func bound(to context: RunContext, encode: (String) -> String = { $0 }) -> Template {
        var template: Template = self
        template.parts = parts.map { part in
            guard case .context(let name) = part, let value = context[name] else { return part }
            return .text(encode(value))
        }
        return template
    }

    /// Fills the context into a text that has no other placeholders. Other braces stay, because runs of earlier
    /// releases may have them.
    static func fill(_ text: String, _ context: RunContext, encode: (String) -> String = NameTemplate.segment) -> String
    {
        text.replacing(/\{context\.(\w+)\}/) { context[String($0.output.1)].map(encode) ?? String($0.output.0) }
    }

    func filled<Failure: Error>(
        argument: (String) throws(Failure) -> String, variable: (String) throws(Failure) -> String
    ) throws(Failure) -> String {
        var text = ""
        for part in parts {
            switch part {
            case .text(let literal): text += literal
            case .argument(let name): text += try argument(name)
            case .variable(let name): text += try variable(name)
            // Without its value, it is refused like a missing argument.
            case .context(let name): text += try argument("context.\(name)")
            }
        }
        return text
    }
}
