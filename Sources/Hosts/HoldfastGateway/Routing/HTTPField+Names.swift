import HTTPTypes
import HoldfastResources

extension HTTPField.Name {
    // Constants that are valid names of fields.
    static let fencingToken = HTTPField.Name(FencingHeaders.token)!
    static let fencingFence = HTTPField.Name(FencingHeaders.fence)!
    static let fencingSequence = HTTPField.Name(FencingHeaders.sequence)!
    static let idempotentReplayed = HTTPField.Name(FencingHeaders.replayed)!
    static let mcpMethod = HTTPField.Name("Mcp-Method")!
    static let mcpSession = HTTPField.Name("Mcp-Session-Id")!
    static let proxyToken: HTTPField.Name = HTTPField.Name("Holdfast-Proxy-Token")!
    static let forwardedUser: HTTPField.Name = HTTPField.Name("X-Forwarded-User")!
    static let proxyBuffering: HTTPField.Name = HTTPField.Name("X-Accel-Buffering")!
    static let referrerPolicy = HTTPField.Name("Referrer-Policy")!
}
