/// The outcome of repeating one strict read. See ``StrictRule``.
package enum RepeatedRead: Sendable, Hashable {
    /// `text` is the result for a model, if it was asked for and may be shown.
    case result(digest: String, text: String? = nil)
    /// Two repetitions on the same data have differed in this field. It is empty for the result as a whole.
    case unstable(field: String)
    /// The read belongs to another database than the transaction that was to repeat it.
    case elsewhere
    /// Repeating the read takes longer than a transaction may hold its locks for that.
    case slow

    /// Repeats the reads with these tags on committed data, and leaves out those that it cannot repeat. With
    /// `explains`, it gives texts and looks for unstable results. It throws if the database does not answer.
    package typealias Repeater =
        @Sendable (_ tags: [String: String], _ explains: Bool, ToolContext) async throws -> [String: RepeatedRead]

    /// Reads the outcomes that a client reports, by the names of their reads.
    package static func all(_ json: JSONValue?) -> [String: RepeatedRead] {
        (json?.object ?? [:]).compactMapValues { one in
            if one["elsewhere"] == true { return .elsewhere }
            if one["slow"] == true { return .slow }
            if let field = one["unstable"]?.string { return .unstable(field: field) }
            return one["digest"]?.string.map { .result(digest: $0, text: one["text"]?.string) }
        }
    }
}
