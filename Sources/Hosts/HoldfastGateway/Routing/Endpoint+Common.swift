import HTTPTypes
import HoldfastAgents
import HoldfastResources

extension Endpoint.Parameter {
    static let wait = Endpoint.Parameter(
        name: "wait", schema: .integer(0...60, description: "For how many seconds to wait.", default: 0))
    static let after = Endpoint.Parameter(
        name: "after", schema: .integer(0...Int64.max, description: "The last number that the client has seen."))
    static let idempotencyKey = Endpoint.Parameter(
        name: FencingHeaders.key,
        schema: .string(length: 1...300, description: "Chosen by the client; a repeat with it has no second effect."),
        isHeader: true)
}

extension Endpoint.Answer {
    static let notModified = Endpoint.Answer(
        status: .notModified, description: "Nothing has changed since the answer with the ETag in If-None-Match.")
}

extension Call {
    /// The id that the client chose for what it starts, in the body or by an idempotency key. Each token has its own
    /// keys, and so have tokens of one name that are tied to different contexts.
    var chosenID: String? {
        get throws {
            if let id = body["id"]?.string { return id }
            guard let key = try idempotencyKey else { return nil }
            let owner: String = ([caller.name] + caller.limits.contextPairs).joined(separator: " ")
            return RunNames.id(forKey: key.text, of: owner)
        }
    }

    /// The header's value, with or without the quotes that the standard asks for.
    var idempotencyKey: IdempotencyKey? {
        get throws(ResourceError) {
            guard let text = text(FencingHeaders.key) else { return nil }
            return text.hasPrefix("\"") || text.hasPrefix("%\"")
                ? try IdempotencyKey(headerText: text) : try IdempotencyKey(text)
        }
    }
}

extension String {
    /// The text as one part of a URL's path.
    var pathPart: String {
        // Clients resolve these two before they send a request.
        self == "." || self == ".." ? replacing(".", with: "%2E") : percentEncoded
    }
}
