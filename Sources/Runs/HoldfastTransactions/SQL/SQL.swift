/// One statement for PostgreSQL. Each interpolated value becomes a parameter, so it is never read as SQL.
///
///     let statement: SQL = "UPDATE accounts SET cents = cents - \(cents) WHERE name = \(name)"
///
/// An interpolated `SQL` becomes a part of the statement, with its own parameters.
public struct SQL: Sendable, ExpressibleByStringInterpolation {
    fileprivate enum Part {
        case text(String)
        case parameter(String?)
    }

    public struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var parts: [Part] = []

        public init(literalCapacity: Int, interpolationCount: Int) { parts.reserveCapacity(2 * interpolationCount + 1) }

        public mutating func appendLiteral(_ literal: String) { parts.append(.text(literal)) }

        public mutating func appendInterpolation(_ value: (some SQLValue)?) {
            parts.append(.parameter(value?.sqlText))
        }

        public mutating func appendInterpolation(_ statement: SQL) { parts += statement.parts }
    }

    fileprivate let parts: [Part]

    public init(stringLiteral text: String) { self.init(unescaped: text) }

    public init(stringInterpolation: StringInterpolation) { parts = stringInterpolation.parts }

    /// Takes a text as SQL. It must not come from a model or a customer.
    public init(unescaped text: String) { parts = [.text(text)] }

    /// The statement with `$1`, `$2` and so on in the places of its parameters.
    public var text: String {
        var count: Int = 0
        return parts.reduce(into: "") { text, part in
            switch part {
            case .text(let literal): text += literal
            case .parameter:
                count += 1
                text += "$\(count)"
            }
        }
    }

    /// The parameters in PostgreSQL's text format. Nil stands for NULL. The server infers their types.
    public var parameters: [String?] {
        parts.flatMap { part -> [String?] in if case .parameter(let value) = part { [value] } else { [] } }
    }
}
