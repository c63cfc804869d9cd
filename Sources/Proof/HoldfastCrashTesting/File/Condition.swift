import Foundation
import HoldfastAgents

/// The `if` or `unless` of a call or an effect: a name such as `{refunded}`, or a comparison such as `{cents} >= 30`.
struct Condition: Sendable {
    /// The words of JSON, Python and databases for "no".
    private static let falseWords: Set<String> = ["", "false", "f", "no", "null", "none", "[]", "{}"]

    private let left: Template
    private let comparison: (sign: String, right: Template)?
    private let isNegated: Bool

    /// Nil if the text is neither a name nor a comparison with one.
    init?(_ text: String, isNegated: Bool) {
        func side(_ text: Substring) -> Template { Template(text.trimmingCharacters(in: .whitespaces)) }
        self.isNegated = isNegated
        // A second clause would become part of a text, and the comparison would silently never hold.
        let unquoted: String = text.replacing(/'[^']*'|"[^"]*"/, with: "")
        guard !unquoted.lowercased().contains(/\s(and|or)\s|&&|\|\||[=!]==/) else { return nil }
        let signs: [Range<String.Index>] = text.ranges(of: /[=!<>]=|[<>]/)
        guard let sign = signs.first else {
            (left, comparison) = (side(text[...]), nil)
            guard left.parts.count == 1, left.names.count == 1 else { return nil }
            return
        }
        let right: Template = side(text[sign.upperBound...].filter { $0 != "'" && $0 != "\"" }[...])
        (left, comparison) = (side(text[..<sign.lowerBound]), (String(text[sign]), right))
        guard signs.count == 1, !(left.names + right.names).isEmpty else { return nil }
    }

    func holds(in scope: Template.Scope) throws(Template.Mistake) -> Bool { try isTrue(in: scope) != isNegated }

    private func isTrue(in scope: Template.Scope) throws(Template.Mistake) -> Bool {
        let first: JSONValue = try left.value(in: scope)
        guard let (sign, right) = comparison else {
            return first.decimal != 0 && !Self.falseWords.contains(first.plain.lowercased())
        }
        let second: JSONValue = try right.value(in: scope)
        guard let one = first.decimal, let other = second.decimal else {
            guard sign == "==" || sign == "!=" else {
                throw .noNumber(first.decimal == nil ? first : second, in: "\(left.source) \(sign) \(right.source)")
            }
            return (first.plain.lowercased() == second.plain.lowercased()) == (sign == "==")
        }
        return switch sign {
        case "==": one == other
        case "!=": one != other
        case "<": one < other
        case "<=": one <= other
        case ">": one > other
        default: one >= other
        }
    }
}
