import Glibc
import HoldfastRuntime
import NIOCore
import NIOPosix
import Synchronization

/// Standard input and output on an event loop. A message then reaches the servers of that loop without another thread.
final class StandardChannel: Sendable {
    private let channel: any Channel
    private let inbox: Inbox

    /// - Throws: ``CommandFailure`` unless both are pipes or sockets. They are switched to non-blocking, which a shell
    ///   that shares a terminal would feel.
    init(on loop: any EventLoop) async throws {
        guard [STDIN_FILENO, STDOUT_FILENO].allSatisfy(Self.isPipeOrSocket) else {
            throw CommandFailure(
                "input and output must be pipes or a socket: to type messages, run 'cat | holdfast bridge | cat'",
                code: .usage)
        }
        let inbox: Inbox = Inbox()
        self.inbox = inbox
        // Copies, so that the client sees the output end only with this process, when its leases have been given up.
        channel = try await NIOPipeBootstrap(group: loop)
            .channelInitializer { $0.pipeline.addHandler(inbox) }
            .takingOwnershipOfDescriptors(input: dup(STDIN_FILENO), output: dup(STDOUT_FILENO)).get()
    }

    /// The next bytes. Nil when the client has closed either end, or the task is cancelled.
    func read() async -> [UInt8]? { await inbox.next() }

    /// Bytes that the client does not take yet are kept.
    func write(_ bytes: [UInt8]) { channel.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil) }

    private static func isPipeOrSocket(_ descriptor: Int32) -> Bool {
        var status: stat = stat()
        return fstat(descriptor, &status) == 0 && [S_IFIFO, S_IFSOCK].contains(status.st_mode & S_IFMT)
    }
}

private final class Inbox: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    private let state: Mutex<(bytes: [UInt8], hasEnded: Bool)> = Mutex(([], false))
    private let news: WakeUp = WakeUp()

    func next() async -> [UInt8]? {
        while !Task.isCancelled {
            let (bytes, hasEnded): ([UInt8], Bool) = state.withLock { (exchange(&$0.bytes, with: []), $0.hasEnded) }
            if !bytes.isEmpty { return bytes }
            if hasEnded { break }
            await news.wait()
        }
        return nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let buffer: ByteBuffer = unwrapInboundIn(data)
        state.withLock { state in buffer.withUnsafeReadableBytes { state.bytes += $0 } }
        news.signal()
    }

    func channelInactive(context: ChannelHandlerContext) {
        state.withLock { $0.hasEnded = true }
        news.signal()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
