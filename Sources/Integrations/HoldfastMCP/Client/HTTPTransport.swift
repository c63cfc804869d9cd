import Foundation
import HoldfastAgents
import HoldfastHTTP
import HoldfastRuntime
import Synchronization

/// A server with a URL: each message is a POST, and the answer is JSON or a stream of events.
final class HTTPTransport: Transport {
    private struct State {
        var url: String
        var lastID: Int64 = 0
        /// A server with sessions gives one in its first answer.
        var sessionID: String?
        var isOpen = true
        var toolChanges = 0
    }

    /// How often in a row a stream is opened again without a new event.
    private static let mostResumptions: Int = 5

    let progress: ProgressWatch
    private let headers: [String: String]
    private let limits: MCPLimits
    private let runtime: any Runtime
    private let client: HTTPClient
    private let state: Mutex<State>

    init(_ url: String, headers: [String: String], limits: MCPLimits, runtime: any Runtime) {
        state = Mutex(State(url: url))
        self.headers = headers
        self.limits = limits
        self.runtime = runtime
        progress = ProgressWatch(runtime)
        // The callers' own limits end a request earlier.
        var configuration = HTTPConfiguration()
        configuration.totalTimeout = max(limits.callWithProgress ?? limits.call, limits.start) + .seconds(5)
        configuration.stallTimeout = configuration.totalTimeout
        configuration.bodyLimit = limits.message
        // The runs of a worker limit the calls. One that waited here would use up its time.
        configuration.maxConcurrent = 10_000
        client = HTTPClient(configuration, runtime: runtime)
    }

    var isOpen: Bool { state.withLock { $0.isOpen } }
    var isSilent: Bool { false }
    var toolChanges: Int { state.withLock { $0.toolChanges } }

    func send(_ request: OutgoingRequest) async throws(MCPError) -> JSONValue {
        let id = state.withLock { state in
            state.lastID += 1
            return JSONValue.integer(state.lastID)
        }
        let message = RPCMessage.request(id: id, method: request.method, parameters: request.parameters)
        do {
            let stream = try await post(message, request)
            if request.method == "initialize", let session = stream.headers["Mcp-Session-Id"] {
                state.withLock { $0.sessionID = session }
            }
            return try await read(stream, id, request)
        } catch let error as MCPError {
            throw error
        } catch let error as HTTPError {
            if error.kind == .cancelled, request.revision != Revision.stateless, request.revision != nil {
                // For a server with sessions the end of the connection does not mean that the call is cancelled.
                _ = try? await runtime.shielded { [self] in
                    await notify("notifications/cancelled", ["requestId": id], revision: request.revision)
                }
            }
            let mayHaveActed = error.outcome == .outcomeUnknown
            let kind: MCPError.Kind =
                switch error.kind {
                case .cancelled: .cancelled
                case .timeout: .timedOut
                default: mayHaveActed ? .ended : .unreachable
                }
            throw MCPError(kind, "the MCP server cannot be used: \(error)", mayHaveActed: mayHaveActed)
        } catch {
            throw MCPError(.notUnderstood, "the MCP server's answer is no message: \(error)", mayHaveActed: true)
        }
    }

    func notify(_ method: String, _ parameters: JSONValue, revision: String?) async {
        let request = OutgoingRequest(method: method, parameters: parameters, revision: revision)
        _ = try? await runtime.within(limits.end) { [self] () async throws(MCPError) in
            _ = try? await post(.notification(method: method, parameters: parameters), request)
        }
    }

    /// Over HTTP this would need a connection that stays open. A server refuses calls of tools that are gone anyway.
    func subscribe(_ parameters: JSONValue) async {}

    func close() async {
        let (url, session) = state.withLock { state in
            state.isOpen = false
            return (state.url, state.sessionID.take())
        }
        if let session {
            var request = HTTPRequest(.delete, url, headers: given, timeout: limits.end)
            request.headers["Mcp-Session-Id"] = session
            _ = try? await client.send(request)
        }
        await client.close()
    }

    /// The HTTP client closes itself when it is dropped.
    func abandon() {}

    private var given: HTTPHeaders { HTTPHeaders(headers.map { .init(name: $0.key, value: $0.value) }) }

    private func sessionHeaders(_ request: OutgoingRequest) -> HTTPHeaders {
        var headers: HTTPHeaders = given
        if let revision = request.revision { headers["MCP-Protocol-Version"] = revision }
        if let session = state.withLock({ $0.sessionID }) { headers["Mcp-Session-Id"] = session }
        return headers
    }

    private func post(_ message: RPCMessage, _ request: OutgoingRequest) async throws(HTTPError) -> HTTPStream {
        var headers = sessionHeaders(request)
        headers["Content-Type"] = "application/json"
        headers["Accept"] = "application/json, text/event-stream"
        if request.revision == Revision.stateless {
            headers["Mcp-Method"] = request.method
            if let name = request.parameters["name"]?.string { headers["Mcp-Name"] = ParameterHeaders.encoded(name) }
            for field in request.headers { headers[field.name] = field.value }
        }
        let url = state.withLock { $0.url }
        var sent = HTTPRequest(
            .post, url, headers: headers, body: message.json.bytes, isRepeatable: request.isRepeatable)
        let answer = try await client.stream(sent)
        guard [307, 308].contains(answer.head.status), let place = Self.place(answer.headers["Location"], of: url)
        else { return answer }
        // Many frameworks answer at /mcp/ only, and send those who ask at /mcp there.
        state.withLock { $0.url = place }
        sent.url = place
        return try await client.stream(sent)
    }

    /// - Returns: nil if a redirection leads to another server, which must not get the headers.
    private static func place(_ location: String?, of url: String) -> String? {
        guard let location, let own = URLComponents(string: url),
            let target = URL(string: location, relativeTo: URL(string: url))?.absoluteURL,
            var place = URLComponents(url: target, resolvingAgainstBaseURL: true), place.host == own.host
        else { return nil }
        // Behind a proxy a server may not know that its clients use TLS.
        if own.scheme == "https" { (place.scheme, place.port) = (own.scheme, own.port) }
        return place.scheme == "https" || place.port == own.port ? place.string : nil
    }

    private func read(_ stream: HTTPStream, _ id: JSONValue, _ request: OutgoingRequest) async throws -> JSONValue {
        let isStream = stream.headers["Content-Type"]?.lowercased().hasPrefix("text/event-stream") ?? false
        if stream.head.isSuccess, isStream { return try await readEvents(stream.body, id, request) }
        var body: [UInt8] = []
        for try await bytes in stream.body { body += bytes }
        let message = (try? JSONValue(bytes: body)).flatMap { try? RPCMessage($0) }
        if case .response(let answered, let answer)? = message, !forgets(stream.head, isOurs: answered == id) {
            request.onAnswer?(JSONSource(body))
            return try answer.mapError(MCPError.init).get()
        }
        throw refusal(stream.head, body)
    }

    /// A server may close the stream after an event with an id. The rest then comes with a GET that names this id.
    private func readEvents(_ first: HTTPBody, _ id: JSONValue, _ request: OutgoingRequest) async throws -> JSONValue {
        var (body, lastID, pause): (HTTPBody?, String?, Duration) = (first, nil, .seconds(1))
        var fruitless: Int = 0
        while true {
            var decoder = ServerSentEventDecoder(limit: limits.message)
            do {
                if let body, let result = try await result(in: body, &decoder, id, request) { return result }
            } catch let error as HTTPError {
                guard case .connectionLost = error.kind, decoder.lastID ?? lastID != nil else { throw error }
            }
            fruitless = decoder.lastID == nil || decoder.lastID == lastID ? fruitless + 1 : 0
            (lastID, pause) = (decoder.lastID ?? lastID, decoder.retry ?? pause)
            guard let lastID, fruitless <= Self.mostResumptions, (try? await runtime.sleep(for: pause)) != nil else {
                throw MCPError(.ended, "the MCP server ended its answer before the result", mayHaveActed: true)
            }
            var resumption = HTTPRequest(.get, state.withLock { $0.url }, headers: sessionHeaders(request))
            (resumption.headers["Accept"], resumption.headers["Last-Event-ID"]) = ("text/event-stream", lastID)
            // A failure of this request says nothing about the call, which the server has received.
            let stream: HTTPStream? = try? await client.stream(resumption)
            body = stream?.head.isSuccess == true ? stream?.body : nil
        }
    }

    /// - Returns: nil if the stream ends before the result.
    private func result(
        in body: HTTPBody, _ decoder: inout ServerSentEventDecoder, _ id: JSONValue, _ request: OutgoingRequest
    ) async throws -> JSONValue? {
        for try await bytes in body {
            for event in try decoder.feed(bytes) where !event.data.isEmpty {
                switch try RPCMessage(JSONValue(text: event.data)) {
                case .response(id, let answer):
                    request.onAnswer?(JSONSource(event.data))
                    return try answer.mapError(MCPError.init).get()
                case .request(let question, let method, _):
                    _ = try await post(.answer(to: method, id: question), request)
                case .notification("notifications/tools/list_changed", _): state.withLock { $0.toolChanges += 1 }
                case .notification("notifications/progress", let parameters): progress.receive(parameters)
                case .response, .notification: break
                }
            }
        }
        return nil
    }

    /// Whether the server no longer knows the session, for example because it was started again. The status for that is
    /// 404. Many servers send another one, with an error that belongs to no request.
    private func forgets(_ head: HTTPHead, isOurs: Bool) -> Bool {
        state.withLock { $0.sessionID } != nil && (head.status == 404 || [400, 401].contains(head.status) && !isOurs)
    }

    /// The error for an answer that is no message, or not one to our request.
    private func refusal(_ head: HTTPHead, _ body: [UInt8]) -> MCPError {
        let text = String(decoding: body.prefix(300), as: UTF8.self)
        let answer = "HTTP status \(head.status)" + (text.isEmpty ? "" : ": \(text)")
        if forgets(head, isOurs: false) {
            state.withLock { $0.isOpen = false }
            return MCPError(.ended, "the MCP server has forgotten the session (\(answer))", mayHaveActed: false)
        }
        switch head.status {
        case 200..<300:
            return MCPError(.notUnderstood, "the MCP server answered no message: \(answer)", mayHaveActed: true)
        case 401, 403:
            return MCPError(
                .unreachable, "the MCP server wants authorization; give it in a header (\(answer))", mayHaveActed: false
            )
        case 404, 405:
            let advice: String =
                "check the URL. The transport HTTP+SSE of 2024, usually at /sse, is not spoken: use the server's URL "
                + "for streamable HTTP, usually /mcp"
            return MCPError(.refused, "the MCP server refused: \(answer); \(advice)", mayHaveActed: false)
        case 300..<400:
            let place = head.headers["Location"] ?? "another place"
            return MCPError(.unreachable, "the MCP server has moved to \(place): use that URL", mayHaveActed: false)
        default: return MCPError(.refused, "the MCP server refused: \(answer)", mayHaveActed: head.status >= 500)
        }
    }
}
