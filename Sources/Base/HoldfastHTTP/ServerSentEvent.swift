/// One event of a `text/event-stream` body (WHATWG HTML §9.2).
package struct ServerSentEvent: Sendable, Hashable {
    /// The event's type. The default is `message`.
    package var event: String
    /// The data lines, joined by line feeds.
    package var data: String
    /// The last event id that the stream has set.
    package var id: String?

    package init(event: String = "message", data: String, id: String? = nil) {
        self.event = event
        self.data = data
        self.id = id
    }
}
