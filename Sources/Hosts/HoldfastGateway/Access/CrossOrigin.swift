import HTTPTypes
import Hummingbird

/// Lets the pages of some other sites use the routes for programs (CORS).
struct CrossOrigin: Sendable {
    private let origins: Set<String>

    /// - Parameter origins: Such as `https://shop.example`.
    init(_ origins: [String]) {
        self.origins = Set(origins.map { $0.lowercased() }.map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 })
    }

    /// The origin of a request, if it is one of these sites and asks for a route that they may use.
    func origin(of request: Request) -> String? {
        guard !origins.isEmpty, let origin = request.headers[.origin], origins.contains(origin.lowercased()) else {
            return nil
        }
        let path: String = request.uri.path
        return path.hasPrefix("/v1/") && path != "/v1/session" || path == "/mcp" || path == "/openapi.json"
            ? origin : nil
    }

    /// The answer to a browser that asks whether it may send a request.
    static func preflight(_ request: Request) -> Response {
        var headers: HTTPFields = [.accessControlAllowMethods: "GET, POST, PUT, DELETE", .accessControlMaxAge: "600"]
        headers[.accessControlAllowHeaders] = request.headers[.accessControlRequestHeaders]
        return Response(status: .noContent, headers: headers)
    }

    static func allow(_ origin: String, in response: inout Response) {
        response.headers[.accessControlAllowOrigin] = origin
        response.headers[.accessControlExposeHeaders] = "*"
        response.headers.append(HTTPField(name: .vary, value: "Origin"))
    }
}
