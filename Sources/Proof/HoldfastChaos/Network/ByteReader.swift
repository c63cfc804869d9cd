package import NIOCore

/// Hands on what one half of a proxied connection reads.
package final class ByteReader: ChannelInboundHandler, Sendable {
    package typealias InboundIn = ByteBuffer

    private let receive: @Sendable (ByteBuffer) -> Void

    package init(_ receive: @escaping @Sendable (ByteBuffer) -> Void) { self.receive = receive }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(unwrapInboundIn(data)) }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
