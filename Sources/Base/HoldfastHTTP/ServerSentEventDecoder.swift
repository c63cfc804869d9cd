/// Decodes server-sent events from the pieces of a body. An event may be split at any byte.
package struct ServerSentEventDecoder: Sendable {
    /// An event is longer than the decoder's limit.
    package struct TooLong: Error, Sendable, Hashable, CustomStringConvertible {
        package let limit: Int
        package var description: String { "a server-sent event is longer than \(limit) bytes" }
    }

    /// Whether `error: TEXT` is read as an event named `error`. Older versions of llama.cpp send that field.
    package var readsErrorField: Bool = false
    /// How long the server wants a client to wait before it reconnects.
    package private(set) var retry: Duration?
    /// The id after which a new connection continues.
    package private(set) var lastID: String?
    private let limit: Int
    private var line: [UInt8] = []
    private var endedWithCarriageReturn = false
    private var isFirstLine = true
    private var event = ""
    private var data: [String] = []
    private var size = 0
    private var id: String?

    /// - Parameter limit: The maximum size of one event in bytes.
    package init(limit: Int = 1 << 20) { self.limit = limit }

    /// Returns the events that these bytes complete.
    package mutating func feed(_ bytes: some Sequence<UInt8>) throws(TooLong) -> [ServerSentEvent] {
        var events: [ServerSentEvent] = []
        for byte in bytes {
            let isSecondHalfOfCRLF = endedWithCarriageReturn && byte == UInt8(ascii: "\n")
            endedWithCarriageReturn = byte == UInt8(ascii: "\r")
            if isSecondHalfOfCRLF { continue }
            if byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") {
                if let event = endLine() { events.append(event) }
            } else {
                size += 1
                guard size <= limit else { throw TooLong(limit: limit) }
                line.append(byte)
            }
        }
        return events
    }

    private mutating func endLine() -> ServerSentEvent? {
        var text = String(decoding: line, as: UTF8.self)
        line = []
        if isFirstLine && text.unicodeScalars.first == "\u{FEFF}" { text.unicodeScalars.removeFirst() }
        isFirstLine = false
        if text.isEmpty { return dispatch() }
        // Not by characters: a colon or a space and an accent behind it are one.
        let colon = text.utf8.firstIndex(of: UInt8(ascii: ":")) ?? text.endIndex
        var value = text[colon...].utf8.dropFirst()
        if value.first == UInt8(ascii: " ") { value.removeFirst() }
        switch text[..<colon] {
        case "event": event = String(Substring(value))
        case "data": data.append(String(Substring(value)))
        case "error" where readsErrorField: (event, data) = ("error", [String(Substring(value))])
        case "id" where !value.contains(0): id = String(Substring(value))
        case "retry":
            retry = UInt32(Substring(value)).map { .milliseconds($0) } ?? retry
            size -= text.utf8.count
        default: size -= text.utf8.count  // comments and unknown fields are not kept
        }
        return nil
    }

    private mutating func dispatch() -> ServerSentEvent? {
        defer {
            event = ""
            data = []
            size = 0
        }
        lastID = id
        if data.isEmpty { return nil }
        return ServerSentEvent(event: event.isEmpty ? "message" : event, data: data.joined(separator: "\n"), id: id)
    }
}
