/// The strict reads without which an operator may let a call go on. Holdfast never guesses that one has stopped
/// mattering.
package struct ReadWaiver: Sendable, Hashable {
    /// See ``NameRead/source``.
    let sources: [String]
    /// Whether the reads also stop counting for later calls.
    let endsReads: Bool

    var json: JSONValue { ["sources": .texts(sources), "ends": .bool(endsReads)] }
}

extension ReadWaiver {
    init(stored json: JSONValue) { self.init(sources: json.texts("sources"), endsReads: json["ends"] == true) }
}
