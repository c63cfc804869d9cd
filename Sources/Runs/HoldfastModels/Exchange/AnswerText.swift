/// Reads what the answers of all APIs have in common.
enum AnswerText {
    static func json(_ bytes: [UInt8]) throws(ModelError) -> JSONValue {
        do {
            return try JSONValue(bytes: bytes)
        } catch {
            throw .malformedAnswer("\(error); it begins with \(excerpt(bytes))")
        }
    }

    static func json(_ data: String) throws(ModelError) -> JSONValue { try json(Array(data.utf8)) }

    /// The parts of an answer, without those that the next one repeats. Gateways send a text twice, or while it grows.
    static func withoutRepeats<Part>(_ parts: [Part], text: (Part) -> String) -> [Part] {
        let texts: [String] = parts.map(text)
        return parts.indices.filter { $0 + 1 == parts.count || !texts[$0 + 1].hasPrefix(texts[$0]) }.map { parts[$0] }
    }

    /// The message in an error body, or the beginning of the body.
    static func errorMessage(_ bytes: [UInt8]) -> String {
        let whole = try? JSONValue(bytes: bytes)
        // Gemini puts its error into a list. Servers that are built on FastAPI call it `detail`.
        let root = whole?[0] ?? whole
        if root?["error"]?["message"]?.string != nil, let error = ReportedError(root?["error"]) { return error.message }
        let places = [root?["error"], root?["message"], root?["detail"]]
        return places.compactMap { $0?.string }.first ?? excerpt(bytes)
    }

    static func excerpt(_ bytes: [UInt8]) -> String {
        let text = String(decoding: bytes.prefix(300), as: UTF8.self)
        return bytes.isEmpty ? "an empty body" : String(reflecting: text) + (bytes.count > 300 ? "…" : "")
    }
}
