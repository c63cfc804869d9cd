package import HoldfastAgents

/// Reads the fields of a message of the bridge, or of a row in an outbox. A field that is null counts as missing.
package struct Fields: Sendable {
    package let json: JSONValue
    /// Those of the run, if the message is one of its steps.
    package var replayRules = ReplayRules()
    /// The message as a warm process has written it.
    package private(set) var source: JSONSource?

    package init(_ json: JSONValue) { self.json = json }

    package init(line: [UInt8]) throws(JSONValue.NotJSON) {
        json = try JSONValue(bytes: line)
        source = JSONSource(line)
    }

    package subscript(name: String) -> JSONValue? {
        guard let value = json[name], value != .null else { return .none }
        return value
    }

    package func text(_ name: String) throws(BridgeError) -> String {
        guard let text = self[name]?.string else { throw Self.wrong(name, "a text") }
        return text
    }

    package func optionalText(_ name: String) throws(BridgeError) -> String? {
        self[name] == nil ? nil : try text(name)
    }

    package func texts(_ name: String) throws(BridgeError) -> [String] {
        guard let value = self[name] else { return [] }
        guard let list = value.array, list.allSatisfy({ $0.string != nil }) else {
            throw Self.wrong(name, "a list of texts")
        }
        return list.compactMap(\.string)
    }

    package func textsByName(_ name: String) throws(BridgeError) -> [String: String] {
        guard let value = self[name] else { return [:] }
        guard let members = value.object, members.values.allSatisfy({ $0.string != nil }) else {
            throw Self.wrong(name, "an object of texts")
        }
        return members.compactMapValues(\.string)
    }

    package func integer(_ name: String) throws(BridgeError) -> Int64 {
        guard let number = self[name]?.integer else { throw Self.wrong(name, "a whole number") }
        return number
    }

    package func optionalInteger(_ name: String) throws(BridgeError) -> Int64? {
        self[name] == nil ? nil : try integer(name)
    }

    package func flag(_ name: String) -> Bool { self[name]?.bool == true }

    /// A span that is given in seconds.
    package func span(_ name: String) throws(BridgeError) -> Duration? {
        guard let value = self[name] else { return nil }
        guard let seconds = value.double, (0...1e9).contains(seconds) else {
            throw Self.wrong(name, "0 to 1000000000 seconds")
        }
        return .seconds(seconds)
    }

    package static func wrong(_ name: String, _ wanted: String) -> BridgeError {
        BridgeError(.invalid, "\(name) must be \(wanted)")
    }
}

extension JSONValue {
    package static func text(_ text: String?) -> JSONValue { text.map { .string($0) } ?? .null }
}
