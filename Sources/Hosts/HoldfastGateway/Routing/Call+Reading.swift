import Foundation
import HTTPTypes
import HoldfastAgents
import Hummingbird
import NIOCore

extension Call {
    /// Reads and checks the query, the header and the body.
    init(
        _ request: Request, _ endpoint: Endpoint, caller: Caller, channel: any Channel, path: [String: String],
        limits: GatewayLimits
    ) async throws {
        var request = request
        self.caller = caller
        self.channel = channel
        self.path = path
        parameters = try Self.parameters(of: request, endpoint)
        if let encoding = request.headers[.contentEncoding], encoding.lowercased() != "identity" {
            throw Refusal(.unsupportedMediaType, "media-type", "send the body without Content-Encoding")
        }
        var json = JSONValue.null
        var bytes: [UInt8] = []
        switch endpoint.body {
        case .none: break
        case .bytes: bytes = try await Self.collect(&request, upTo: limits.bodyBytes)
        case .anyJSON:
            let sent: [UInt8] = try await Self.collect(&request, upTo: limits.bodyBytes)
            if !sent.isEmpty { json = try Self.json(sent, request) }
        case .document:
            bytes = try await Self.collect(&request, upTo: limits.documentBytes)
        case .json(let schema):
            let limit: Int = schema.takesAttachments ? max(limits.documentBytes, limits.bodyBytes) : limits.bodyBytes
            let sent = try await Self.collect(&request, upTo: limit)
            json = try schema.checked(try Self.json(sent, request))
            let attached: Int = (json["attachments"]?.array ?? []).reduce(0) { $0 + ($1.string?.utf8.count ?? 0) }
            // Some encoders write every slash of Base64 with a backslash.
            guard sent.count - attached - attached / 16 <= limits.bodyBytes else {
                throw Refusal(bodyBeyond: limits.bodyBytes)
            }
        }
        self.request = request
        body = json
        self.bytes = bytes
    }

    /// Leaves the body in the request. Hummingbird stops the program if it is missing when a client goes away for which
    /// ``whileClientListens(_:)`` waits.
    private static func collect(_ request: inout Request, upTo limit: Int) async throws -> [UInt8] {
        // The client need not send a body that cannot be taken. One that comes in chunks announces no length.
        if let length = request.headers[.contentLength].flatMap({ UInt64($0) }), length > limit {
            throw Refusal(bodyBeyond: limit)
        }
        do {
            return Array(buffer: try await request.collectBody(upTo: limit))
        } catch is NIOTooManyBytesError {
            throw Refusal(bodyBeyond: limit)
        }
    }

    private static func json(_ sent: [UInt8], _ request: Request) throws(Refusal) -> JSONValue {
        // A page of another site can send a form, but not this type.
        let type = request.headers[.contentType]?.split(separator: ";").first.map(String.init)?.lowercased()
        guard sent.isEmpty || type?.trimmingCharacters(in: .whitespaces) == "application/json" else {
            throw Refusal(.unsupportedMediaType, "media-type", "send JSON, with Content-Type: application/json")
        }
        do { return sent.isEmpty ? [:] : try JSONValue(exactly: sent) } catch {
            throw Refusal(.badRequest, "invalid", "the body is \(error)")
        }
    }

    private static func parameters(of request: Request, _ endpoint: Endpoint) throws(Refusal) -> [String: JSONValue] {
        var sent = try query(request)
        var values: [String: JSONValue] = [:]
        for parameter in endpoint.parameters {
            let text =
                if let header = parameter.header { request.headers[header] } else {
                    sent.removeValue(forKey: parameter.name)
                }
            // The form of a page also sends the fields that were left empty.
            guard let text, !text.isEmpty || endpoint.group != nil else {
                if parameter.isRequired {
                    throw Refusal(.badRequest, "invalid", "\(parameter.name) is required and missing")
                }
                values[parameter.name] = parameter.schema.defaultValue
                continue
            }
            do {
                values[parameter.name] = try parameter.schema.checked(
                    value(text, parameter.schema), path: parameter.name)
            } catch { throw Refusal(.badRequest, "invalid", error.description) }
        }
        if let unknown = sent.keys.sorted().first {
            let known = endpoint.parameters.filter { $0.header == nil }.map(\.name).joined(separator: ", ")
            let choice = known.isEmpty ? "there is none" : "there are \(known)"
            throw Refusal(.badRequest, "invalid", "the query's \(unknown.prefix(64)) is unknown; \(choice)")
        }
        return values
    }

    private static func query(_ request: Request) throws(Refusal) -> [String: String] {
        var values: [String: String] = [:]
        for (name, value) in try Form.pairs(in: request.uri.query ?? "", of: "query") {
            guard values.updateValue(value, forKey: name) == nil else {
                throw Refusal(.badRequest, "invalid", "the query has \(name.prefix(64)) twice")
            }
        }
        return values
    }

    /// The text as a value of the schema's type. A text that is none stays a text, which the schema then refuses.
    private static func value(_ text: String, _ schema: JSONSchema) -> JSONValue {
        switch schema.shape {
        case .integer: Int64(text).map { .integer($0) } ?? .string(text)
        case .number: Double(text).map { .number($0) } ?? .string(text)
        case .boolean: ["true": true, "false": false][text].map { .bool($0) } ?? .string(text)
        default: .string(text)
        }
    }
}

extension Refusal {
    fileprivate init(bodyBeyond limit: Int) {
        self.init(.contentTooLarge, "too-large", "a body has at most \(limit) bytes")
    }
}
