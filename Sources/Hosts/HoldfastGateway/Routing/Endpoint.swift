import HTTPTypes
import HoldfastAgents
import Hummingbird

/// A route: what it needs, what it answers, and the function that does it. The OpenAPI document is made of the same
/// values.
struct Endpoint: Sendable {
    typealias Handler = @Sendable (Call) async throws -> Response

    enum Body: Sendable {
        case none
        case json(BodySchema)
        /// Any JSON value. No body stands for null.
        case anyJSON
        case bytes
        /// Bytes up to ``GatewayLimits/documentBytes``.
        case document
    }

    /// A value in the query or in the header.
    struct Parameter: Sendable {
        let name: String
        let schema: JSONSchema
        /// Nil for a value in the query.
        let header: HTTPField.Name?
        var isRequired: Bool

        init(name: String, schema: JSONSchema, isHeader: Bool = false, isRequired: Bool = false) {
            self.name = name
            self.schema = schema
            header = isHeader ? HTTPField.Name(name) : nil
            self.isRequired = isRequired
        }
    }

    /// An answer to a request that was done.
    struct Answer: Sendable {
        var status: HTTPResponse.Status
        var description: String
        /// The media type and its JSON Schema. Nil for an answer without a body.
        var content: (type: String, schema: JSONValue)?

        static func json(
            _ schema: JSONValue, _ description: String, status: HTTPResponse.Status = .ok
        ) -> Answer { Answer(status: status, description: description, content: ("application/json", schema)) }
    }

    var method: HTTPRequest.Method
    /// Names of variable parts stand in braces: `/v1/runs/{run}`.
    var path: String
    /// What the caller's token must allow. Nil lets everyone in.
    var scope: AccessScope?
    /// The part of the documentation that it belongs to. Nil for pages, which are not in the OpenAPI document.
    var group: String?
    /// Its name in generated clients. Nil for routes that are not in the OpenAPI document.
    var name: String?
    var summary: String
    var parameters: [Parameter] = []
    var body = Body.none
    var answers: [Answer]
    let handle: Handler
    /// Whether the handler keeps to the limits of a token. See ``GatewayServices/checkReach(of:_:_:)``.
    private(set) var appliesLimits: Bool = false
    /// Whether a token with the scope `run` may use it for the runs that it has started.
    private(set) var showsOwnRuns: Bool = false
    /// Whether the token needs ``AccessToken/controlsEffects`` too.
    private(set) var controlsEffects: Bool = false
    /// For a route that opens a WebSocket: checks the request, and returns what to do with the socket.
    var visit: (@Sendable (Call) async throws -> WebChannel.Visit)?

    init(
        _ method: HTTPRequest.Method, _ path: String, _ scope: AccessScope?, group: String?, name: String? = nil,
        _ summary: String,
        parameters: [Parameter] = [], body: Body = .none, answers: [Answer], handle: @escaping Handler
    ) {
        self.method = method
        self.path = path
        self.scope = scope
        self.group = group
        self.name = name
        self.summary = summary
        self.parameters = parameters
        self.body = body
        self.answers = answers
        self.handle = handle
    }

    var applyingLimits: Endpoint {
        var endpoint: Endpoint = self
        endpoint.appliesLimits = true
        return endpoint
    }

    var controllingEffects: Endpoint {
        var endpoint: Endpoint = self
        endpoint.controlsEffects = true
        return endpoint
    }

    var showingOwnRuns: Endpoint {
        var endpoint: Endpoint = self
        endpoint.showsOwnRuns = true
        return endpoint
    }

    /// Whether a browser may send such a request from any page, because it changes nothing.
    var isSafe: Bool { method == .get || method == .head }

    /// Whether the event loop can handle it. Pages and documents take longer to compute, and would hold up the loop's
    /// other connections.
    var isQuick: Bool { ![nil, "server", "documents", "memory"].contains(group) }
}
