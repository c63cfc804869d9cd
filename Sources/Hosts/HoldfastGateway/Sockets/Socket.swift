import HoldfastAgents
import NIOCore
import NIOWebSocket

/// An open WebSocket. Both sides send texts with JSON.
struct Socket: Sendable {
    let inbound: NIOAsyncChannelInboundStream<WebSocketFrame>
    let outbound: NIOAsyncChannelOutboundWriter<WebSocketFrame>

    func send(_ json: JSONValue) async throws { try await send([ByteBuffer(string: json.text)]) }

    /// Sends several texts at once.
    func send(_ texts: [ByteBuffer]) async throws {
        try await outbound.write(contentsOf: texts.map { WebSocketFrame(fin: true, opcode: .text, data: $0) })
    }

    /// Asks for a sign of life.
    func ping() async throws {
        try await outbound.write(WebSocketFrame(fin: true, opcode: .ping, data: ByteBuffer()))
    }

    /// - Parameter reason: At most 123 bytes, by the protocol.
    func close(_ code: WebSocketErrorCode, _ reason: String) async throws {
        var data = ByteBuffer()
        data.write(webSocketErrorCode: code)
        data.writeString(reason)
        try await outbound.write(WebSocketFrame(fin: true, opcode: .connectionClose, data: data))
    }

    /// Passes each text to `body`, until the client closes the socket.
    func receive(_ body: (String) async throws -> Void) async throws {
        for try await frame in inbound {
            switch frame.opcode {
            case .text:
                guard let text = String(validating: frame.unmaskedData.readableBytesView, as: UTF8.self) else {
                    return try await close(.dataInconsistentWithMessage, "a text must be UTF-8")
                }
                try await body(text)
            case .ping:
                try await outbound.write(WebSocketFrame(fin: true, opcode: .pong, data: frame.unmaskedData))
            case .connectionClose:
                try await outbound.write(WebSocketFrame(fin: true, opcode: .connectionClose, data: frame.unmaskedData))
                return
            case .binary: return try await close(.unacceptableData, "send texts with JSON")
            default: break
            }
        }
    }
}
