/// Notices a stream that begins again. A gateway that loses its model in the middle of an answer may write another
/// answer into the same stream. Together they would repeat calls, and the second alone may be only the rest of a text.
struct AnswerStart {
    private var id: JSONValue?

    /// Call this for each event that starts an answer. Gateways also repeat that event without meaning anything.
    ///
    /// - Parameter hasContent: Whether any part of an answer has arrived.
    mutating func note(_ id: JSONValue?, hasContent: Bool) throws(ModelError) {
        if hasContent, self.id != nil, id != self.id { throw .endedEarly }
        self.id = id
    }
}
