/// Writes values in a ``JSONLayout``.
package struct JSONWriter: Sendable {
    /// By the name of a member, the values that have a text of their own there.
    package var spellings: [String: [JSONValue: String]] = [:]
    private var orders: [Set<String>: [String]] = [:]
    /// By a name, the orders that have it.
    private var containing: [String: [[String]]] = [:]

    package init(_ layout: JSONLayout = JSONLayout()) {
        for order in layout.orders {
            orders[Set(order)] = order
            for name in order { containing[name, default: []].append(order) }
        }
        for (name, texts) in layout.numbers {
            for text in texts {
                if let number = try? JSONValue(text: text) { spellings[name, default: [:]][number] = text }
            }
        }
    }

    package func text(of value: JSONValue) -> String {
        var text = ""
        write(value, spelled: spellings[""], to: &text)
        return text
    }

    /// The part of the layout that a value needs. It has nothing that the value does not have, such as a secret.
    /// - Returns: nil if the sorted text is right.
    package func layout(of value: JSONValue) -> JSONLayout? {
        let text = text(of: value)
        return text == value.text ? nil : JSONLayout(JSONSource(text))
    }

    /// The names of an object. If it is a part of a known object or was merged from several, it follows these.
    package func ordered(_ names: some Collection<String>) -> [String] {
        var left = Set(names)
        if let order = orders[left] { return order.filter { left.remove($0) != nil } }
        var ordered: [String] = []
        for name in names.sorted() where left.contains(name) {
            // The bound keeps a document with thousands of schemas from taking quadratic time.
            let candidates = (containing[name] ?? []).prefix(64).map { $0.filter(left.contains) }
            ordered += (candidates.max { $0.count < $1.count } ?? [name]).filter { left.remove($0) != nil }
        }
        return ordered
    }

    private func write(_ value: JSONValue, spelled: [JSONValue: String]?, to text: inout String) {
        if case .array(let elements) = value {
            text += "["
            for (index, element) in elements.enumerated() {
                if index > 0 { text += "," }
                write(element, spelled: spelled, to: &text)
            }
            text += "]"
        } else if let own = spelled?[value] {
            text += own
        } else if case .object(let members) = value {
            text += "{"
            for (index, name) in ordered(members.keys).enumerated() {
                text += (index > 0 ? "," : "") + JSONValue.string(name).text + ":"
                write(members[name] ?? .null, spelled: spellings[name], to: &text)
            }
            text += "}"
        } else {
            text += value.text
        }
    }
}
