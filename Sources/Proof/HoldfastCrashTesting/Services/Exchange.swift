import Foundation
import HoldfastAgents
import HoldfastHTTP
import NIOCore
import NIOHTTP1

/// A request that has reached a stand-in, and its connection, which stays open until it is answered or cut.
struct Exchange: Sendable {
    /// Each process has its own port for each service, so the port tells who asks whom.
    struct Origin: Sendable {
        /// Counted from 1.
        let process: Int
        /// The variable of the service; nil for the model.
        let service: String?
    }

    /// Headers that describe one connection or one encoding of the body, and so are not forwarded.
    private static let connectionHeaders: Set<String> = [
        "host", "connection", "keep-alive", "content-length", "transfer-encoding", "accept-encoding", "expect",
        "upgrade",
    ]

    let origin: Origin
    let method: String
    /// The path with its query.
    let target: String
    let headers: HoldfastHTTP.HTTPHeaders
    let body: [UInt8]
    let channel: any Channel

    var path: String { String(target.prefix { $0 != "?" }) }

    var segments: [String] { path.split(separator: "/").map { $0.removingPercentEncoding ?? String($0) } }

    /// The fields of the query and of the body, which is JSON or a form. Any other body is the field `body`.
    var fields: [String: JSONValue] {
        let query: [String: JSONValue] = Self.form(target.drop { $0 != "?" }.dropFirst())
        if body.isEmpty { return query }
        let text: String = String(decoding: body, as: UTF8.self)
        let json: JSONValue? = JSONValue(keepingDigits: body)
        let isForm: Bool = headers["Content-Type"]?.contains("x-www-form-urlencoded") == true
        let own: [String: JSONValue] = json?.object ?? (isForm ? Self.form(text[...]) : ["body": json ?? .string(text)])
        return query.merging(own) { $1 }
    }

    func respond(_ answer: Answer) {
        var head: HTTPResponseHead = HTTPResponseHead(version: .http1_1, status: .init(statusCode: answer.status))
        for field in answer.headers.fields { head.headers.add(name: field.name, value: field.value) }
        head.headers.add(name: "Content-Length", value: "\(answer.body.count)")
        // A fault then hits one request, and no later one on the same connection.
        head.headers.add(name: "Connection", value: "close")
        let body: ByteBuffer = ByteBuffer(bytes: method == "HEAD" ? [] : answer.body)
        channel.write(HTTPServerResponsePart.head(head), promise: nil)
        channel.write(HTTPServerResponsePart.body(.byteBuffer(body)), promise: nil)
        channel.writeAndFlush(HTTPServerResponsePart.end(nil)).whenComplete { _ in cut() }
    }

    func cut() { channel.close(promise: nil) }

    /// Sends the request to the real server at `address`, once.
    func forward(to address: String, client: HTTPClient) async throws(HTTPError) -> Answer {
        guard let method = HoldfastHTTP.HTTPMethod(rawValue: method) else { return .error(405, "unknown method") }
        func passed(_ headers: HoldfastHTTP.HTTPHeaders, without other: String? = nil) -> HoldfastHTTP.HTTPHeaders {
            let dropped: Set<String> = Self.connectionHeaders.union(other.map { [$0] } ?? [])
            return HoldfastHTTP.HTTPHeaders(headers.fields.filter { !dropped.contains($0.name.lowercased()) })
        }
        let base: Substring = address.hasSuffix("/") ? address.dropLast() : address[...]
        var request: HTTPRequest = HTTPRequest(
            method, target == "/" ? address : base + target, headers: passed(headers), body: body.isEmpty ? nil : body,
            isRepeatable: false)
        request.stallTimeout = .seconds(300)
        let response: HTTPResponse = try await client.send(request)
        // The client has decoded the body.
        return Answer(
            status: response.status, headers: passed(response.headers, without: "content-encoding"), body: response.body
        )
    }

    private static func form(_ text: Substring) -> [String: JSONValue] {
        var fields: [String: JSONValue] = [:]
        for pair in text.split(separator: "&") {
            let parts: [String] = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map {
                $0.replacing("+", with: " ").removingPercentEncoding ?? String($0)
            }
            let value: JSONValue = .string(parts.count > 1 ? parts[1] : "")
            fields[parts[0]] = fields[parts[0]].map { .array(($0.array ?? [$0]) + [value]) } ?? value
        }
        return fields
    }
}
