/// What a ``JSONValue`` forgets of a text: the order of its members, and the spelling of its numbers.
///
/// Digests need the sorted text, and a model needs the author's. An object is recognised by its names and not by its
/// place, so a layout still fits after parts of the value were moved, masked or removed.
package struct JSONLayout: Sendable, Hashable, Codable {
    /// The names of each kind of object. Of two lists with the same names, the first one counts.
    package private(set) var orders: [[String]] = []
    /// By the name of their member, the numbers that ``JSONValue/text`` would write differently, such as `19.90`.
    private(set) var numbers: [String: [String]] = [:]

    package init(orders: [[String]] = []) { self.orders = Self.distinct(orders) }

    package init(_ source: JSONSource) {
        var open: [Int] = []
        var previous: ArraySlice<UInt8> = []
        var spellings: [String: Set<String>] = [:]
        for token in source.tokens {
            switch Unicode.Scalar(token[token.startIndex]) {
            case "{":
                open.append(orders.count)
                orders.append([])
            case "}": _ = open.popLast()
            case ":": if let object = open.last { orders[object].append(JSONParts.text(previous) ?? "") }
            case "-", "0"..."9":
                let number = String(decoding: token, as: UTF8.self)
                guard Int64(number) == nil, (try? JSONValue(text: number))?.text != number else { break }
                spellings[open.last.flatMap { orders[$0].last } ?? "", default: []].insert(number)
            default: break
            }
            previous = token
        }
        orders = Self.distinct(orders)
        numbers = spellings.mapValues { $0.sorted() }
    }

    package func text(of value: JSONValue) -> String { JSONWriter(self).text(of: value) }

    private static func distinct(_ orders: [[String]]) -> [[String]] {
        var seen: Set<Set<String>> = []
        return orders.filter { $0.count > 1 && seen.insert(Set($0)).inserted }
    }
}
