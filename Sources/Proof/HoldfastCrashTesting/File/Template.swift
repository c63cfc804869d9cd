import Foundation
import HoldfastAgents

/// A text with names in braces, such as `order/{order}`. Names and numbers with `+`, `-` or `*` between them are
/// arithmetic. A minus needs spaces around it, because `{year}-{number}` is a text.
struct Template: Sendable {
    enum Part: Sendable, Equatable {
        case text(String)
        case name(String)
    }

    enum Mistake: Error, Sendable, Equatable {
        case missing(name: String)
        case noNumber(JSONValue, in: String)
    }

    /// Finds the value of a name.
    typealias Scope = (String) -> JSONValue?

    let source: String
    let parts: [Part]

    init(_ source: String) {
        var parts: [Part] = []
        var rest: Substring = source[...]
        while let match = rest.firstMatch(of: /\{([\p{L}_][\w.-]*)\}/) {
            parts += [.text(String(rest[..<match.range.lowerBound])), .name(String(match.1))]
            rest = rest[match.range.upperBound...]
        }
        self.source = source
        self.parts = (parts + [.text(String(rest))]).filter { $0 != .text("") }
    }

    var names: [String] { parts.compactMap { if case .name(let name) = $0 { name } else { nil } } }

    /// Fills all texts inside a JSON value.
    static func fill(_ value: JSONValue, from scope: Scope) throws(Mistake) -> JSONValue {
        switch value {
        case .string(let text): return try Template(text).value(in: scope)
        case .array(let elements): return .array(try elements.map { one throws(Mistake) in try fill(one, from: scope) })
        case .object(var members):
            for (name, member) in members { members[name] = try fill(member, from: scope) }
            return .object(members)
        default: return value
        }
    }

    func text(in scope: Scope) throws(Mistake) -> String {
        var result: String = ""
        for part in parts { result += try Self.value(of: part, in: scope).plain }
        return result
    }

    /// A name alone keeps the type of its value.
    func value(in scope: Scope) throws(Mistake) -> JSONValue {
        if parts.count == 1 { return try Self.value(of: parts[0], in: scope) }
        guard let terms else { return .string(try text(in: scope)) }
        // Decimal sums do not depend on the order of the tasks, as sums of doubles would.
        var (sum, product): (Decimal, Decimal) = (0, 0)
        for (sign, operand) in terms {
            let value: JSONValue = try Self.value(of: operand, in: scope)
            guard let number = value.decimal else { throw .noNumber(value, in: source) }
            (sum, product) = sign == "*" ? (sum, product * number) : (sum + product, sign == "-" ? -number : number)
        }
        guard let result = try? JSONValue(text: "\(sum + product)") else { throw .noNumber(.null, in: source) }
        return result
    }

    /// The values that the names have in a text of this form; nil if the text has another form.
    func match(_ text: String) -> [String: JSONValue]? {
        var values: [String: JSONValue] = [:]
        var rest: Substring = text[...]
        var open: String?
        for part in parts {
            switch part {
            case .name(let name): open = name
            case .text(let words):
                guard let range = rest.firstRange(of: words) else { return nil }
                if let name = open.take() { values[name] = JSONValue(word: rest[..<range.lowerBound]) }
                rest = rest[range.upperBound...]
            }
        }
        if let open { values[open] = JSONValue(word: rest) }
        return values
    }

    /// The operands, each with the sign before it; nil if this is no arithmetic.
    private var terms: [(sign: Character, operand: Part)]? {
        var tokens: [Part] = [.text("+")]
        for part in parts {
            guard case .text(let text) = part else {
                tokens.append(part)
                continue
            }
            if text.contains("-"), !text.contains(" ") { return nil }
            tokens += text.matches(of: /[+*]|[^+*\s]+/).map { .text(String($0.output)) }
        }
        guard tokens.count >= 4, tokens.count.isMultiple(of: 2) else { return nil }
        var terms: [(sign: Character, operand: Part)] = []
        for index in stride(from: 0, to: tokens.count, by: 2) {
            guard case .text(let sign) = tokens[index], ["+", "-", "*"].contains(sign) else { return nil }
            if case .text(let word) = tokens[index + 1], JSONValue.string(word).decimal == nil { return nil }
            terms.append((Character(sign), tokens[index + 1]))
        }
        return terms
    }

    private static func value(of part: Part, in scope: Scope) throws(Mistake) -> JSONValue {
        switch part {
        case .text(let text): return .string(text)
        case .name(let name):
            guard let value = scope(name) else { throw .missing(name: name) }
            return value
        }
    }
}

extension Template.Mistake: CustomStringConvertible {
    var description: String {
        switch self {
        case .missing(let name): "there is no value for {\(name)}"
        case .noNumber(let value, let source): "\"\(source)\" needs numbers, but got \(value.text.brief)"
        }
    }
}

extension JSONValue {
    /// A word out of prose: a number, `true`, `false` or `null` if it spells one.
    init(word: Substring) {
        let text: String = word.trimmingCharacters(in: .whitespacesAndNewlines)
        self = (try? JSONValue(text: text)) ?? .string(text)
    }

    /// The text of a string without its quotes, and the JSON of any other value.
    var plain: String { string ?? text }

    /// The value of a number, or of a string that spells one, as forms and databases send it.
    var decimal: Decimal? { plain.wholeMatch(of: /-?[0-9]+(\.[0-9]+)?/) == nil ? nil : Decimal(string: plain) }

    /// A member by its name. `payee.iban` looks into an object, and `items.0` into a list.
    func field(_ name: String) -> JSONValue? {
        self[name]
            ?? name.split(separator: ".").reduce(Optional(self)) { value, step in
                value?[String(step)] ?? Int(step).flatMap { value?[$0] }
            }
    }
}
