import Foundation
import HoldfastHTTP

/// Reads the answers of one kind of API. A state machine without effects: each try begins with a fresh copy.
protocol AnswerAssembler: Sendable {
    /// Adds the data of one event of a stream.
    /// - Returns: whether this was the last event.
    mutating func feed(_ data: String) throws(ModelError) -> Bool

    /// The text that arrived since the last call of this function. Nil if there is none.
    mutating func takeText() -> String?

    /// The whole answer. Call this when the stream has ended.
    func response() throws(ModelError) -> ModelResponse

    /// An answer that was not streamed.
    func response(_ whole: [UInt8]) throws(ModelError) -> ModelResponse
}

extension AnswerAssembler {
    /// Adds an event of a stream. Gateways keep a connection open with events that are empty or named `ping`, and
    /// Vertex AI with a comment as data.
    /// - Returns: whether this was the last event.
    mutating func feed(_ event: ServerSentEvent) throws(ModelError) -> Bool {
        let data = event.data.trimmingCharacters(in: .whitespacesAndNewlines)
        if data.isEmpty || data.hasPrefix(":") || event.event == "ping" { return false }
        guard event.event == "error" else {
            do { return try feed(data) } catch { throw Self.isHalf(data) ? .endedEarly : error }
        }
        let error: JSONValue? = try? JSONValue(text: data)
        // The assembler knows the errors of its API best.
        let isLast: Bool = error == nil ? false : try feed(data)
        try ReportedError.check(error ?? .string(data))
        return isLast
    }

    /// Gateways pass on the half of an event in which the model's server has cut the stream, and may
    /// write their next event right behind it.
    private static func isHalf(_ data: String) -> Bool {
        guard data.hasPrefix("{"), case .none = try? JSONValue(text: data) else { return false }
        return !data.hasSuffix("}") || data.contains("data:") || data.count { $0 == "{" } > data.count { $0 == "}" }
    }
}
