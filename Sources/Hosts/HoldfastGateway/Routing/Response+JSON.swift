import HTTPTypes
import HoldfastAgents
import HoldfastCrypto
import Hummingbird
import NIOCore

extension Response {
    init(json: JSONValue, status: HTTPResponse.Status = .ok, headers: HTTPFields = [:]) {
        self.init(json: json.bytes, status: status, headers: headers)
    }

    /// An object without the members that have no value.
    init(members: [String: JSONValue?]) { self.init(json: .object(members.compactMapValues { $0 })) }

    /// - Parameter json: The text of a JSON value.
    init(json: [UInt8], status: HTTPResponse.Status = .ok, headers: HTTPFields = [:]) {
        var headers = headers
        headers[.contentType] = "application/json"
        self.init(status: status, headers: headers, body: ResponseBody(byteBuffer: ByteBuffer(bytes: json)))
    }

    /// An answer to a repeated question: 304 if the client has it already.
    /// - Parameter isFinal: Whether it can still change. If so, the client is told when to ask again.
    init(json: JSONValue, polledBy request: Request, isFinal: Bool) {
        let text = json.bytes
        let tag = "\"\(SHA256.hex(of: text).prefix(32))\""
        var headers: HTTPFields = [.eTag: tag]
        if !isFinal { headers[.retryAfter] = "1" }
        // A field may list several tags, and proxies that compress put W/ in front.
        if request.headers[values: .ifNoneMatch].contains(where: { $0.contains(tag) }) {
            self.init(status: .notModified, headers: headers)
        } else {
            self.init(json: text, headers: headers)
        }
    }
}
