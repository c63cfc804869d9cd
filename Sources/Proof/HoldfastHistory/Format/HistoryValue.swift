import Foundation

/// The value of a request or a response: the part of JSON that histories use.
///
/// What only other tools write has other forms here, which are equal where it is equal: `true` and 1.5 are texts, and
/// an object is the list of its members.
package enum HistoryValue: Sendable, Hashable {
    case null
    case number(Int64)
    case text(String)
    case list([HistoryValue])

    package var number: Int64? { if case .number(let number) = self { number } else { nil } }
    package var text: String? { if case .text(let text) = self { text } else { nil } }
    package var list: [HistoryValue]? { if case .list(let list) = self { list } else { nil } }

    /// The element of a list; null if the index is out of range or the value is not a list.
    package subscript(index: Int) -> HistoryValue {
        guard case .list(let list) = self, list.indices.contains(index) else { return .null }
        return list[index]
    }

    /// An optional number as a value; nil becomes null.
    package static func optional(_ number: Int64?) -> HistoryValue { number.map(HistoryValue.number) ?? .null }
}

extension HistoryValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByArrayLiteral {
    package init(stringLiteral text: String) { self = .text(text) }
    package init(integerLiteral number: Int64) { self = .number(number) }
    package init(arrayLiteral elements: HistoryValue...) { self = .list(elements) }
}

extension HistoryValue: Codable {
    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if container.decodeNil() {
            self = .null
        } else if let number = try? container.decode(Int64.self) {
            self = .number(number)
        } else if let text = try? container.decode(String.self) {
            self = .text(text)
        } else if let list = try? container.decode([HistoryValue].self) {
            self = .list(list)
        } else if let truth = try? container.decode(Bool.self) {
            self = .text("\(truth)")
        } else if let number = try? container.decode(Decimal.self) {
            self = .text("\(number)")
        } else {
            let members = try container.decode([String: HistoryValue].self)
            self = .list(members.sorted { $0.key < $1.key }.map { [.text($0.key), $0.value] })
        }
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .number(let number): try container.encode(number)
        case .text(let text): try container.encode(text)
        case .list(let list): try container.encode(list)
        }
    }
}

extension HistoryValue: CustomStringConvertible {
    package var description: String {
        switch self {
        case .null: "nil"
        case .number(let number): String(number)
        case .text(let text): text
        case .list(let list): "[" + list.map(\.description).joined(separator: " ") + "]"
        }
    }
}
