/// The status and header fields of the final response, after redirects and informational responses.
public struct HTTPHead: Sendable, Hashable {
    public var status: Int
    public var headers: HTTPHeaders
    /// Whether libcurl sent the request again by itself. The server may have processed the first copy.
    package var isAfterResend: Bool = false

    public init(status: Int, headers: HTTPHeaders = [:]) {
        self.status = status
        self.headers = headers
    }

    public var isSuccess: Bool { (200..<300).contains(status) }
}
