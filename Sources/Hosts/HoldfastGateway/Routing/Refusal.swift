import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import Hummingbird

/// Why a request is not done, as an answer of the type `application/problem+json` (RFC 9457).
struct Refusal: Error, Sendable {
    var status: HTTPResponse.Status
    /// What a program can tell refusals apart by.
    var code: String
    /// What happened and what to do.
    var detail: String
    var headers: HTTPFields = [:]

    init(_ status: HTTPResponse.Status, _ code: String, _ detail: String, retryAfter: Duration? = nil) {
        self.status = status
        self.code = code
        self.detail = detail
        if let retryAfter { headers[.retryAfter] = String(max(1, Int64(retryAfter.seconds.rounded(.up)))) }
    }

    var json: JSONValue {
        [
            "type": .string("urn:holdfast:problem:\(code)"), "title": .string(status.reasonPhrase),
            "status": .integer(Int64(status.code)), "detail": .string(detail),
        ]
    }

    var response: Response {
        var response = Response(json: json, status: status)
        response.headers[.contentType] = "application/problem+json"
        response.headers.append(contentsOf: headers)
        return response
    }

    /// The form of ``json``, in JSON Schema.
    static let schema: JSONValue = [
        "type": "object", "required": ["type", "title", "status", "detail"],
        "properties": [
            "type": ["type": "string"], "title": ["type": "string"], "status": ["type": "integer"],
            "detail": ["type": "string"],
        ],
    ]
}
