// The compiler may attribute the constants of sockets to this module of SwiftNIO, as in PortReserve.swift.
import CNIOLinux
import Glibc
import NIOCore
import NIOPosix

extension Channel {
    /// Whether a process of our own user has opened this TCP connection. It is false if the kernel does not tell.
    var isFromOwnUser: Bool {
        SocketOwner.user(from: remoteAddress, to: localAddress) == geteuid()
    }
}

/// Asks the kernel about one socket, as sock_diag(7) describes. Reading all of `/proc/net/tcp` would hold up the
/// proxy for longer than a lock's timeout on a busy machine.
enum SocketOwner {
    private static let protocolNumber: Int32 = 4  // NETLINK_SOCK_DIAG
    private static let messageType: UInt16 = 20  // SOCK_DIAG_BY_FAMILY
    private static let established: UInt8 = 1
    /// The offsets of `nlmsg_type`, `idiag_state` and `idiag_uid` in the reply.
    private static let offsets: (type: Int, state: Int, user: Int) = (4, 17, 80)

    /// Throws if the kernel does not tell, as in some sandboxes. Our own clients would be refused without a reason.
    static func requireAnswers(on loop: any EventLoop) async throws {
        // The listener accepts nothing, so the connection stays open while the kernel is asked.
        let listener = try await ServerBootstrap(group: loop).serverChannelOption(.autoRead, value: false)
            .bind(host: "127.0.0.1", port: 0).get()
        defer { listener.close(promise: nil) }
        let client = try await ClientBootstrap(group: loop)
            .connect(host: "127.0.0.1", port: listener.localAddress?.port ?? 0).get()
        defer { client.close(promise: nil) }
        guard user(from: client.localAddress, to: client.remoteAddress) == geteuid() else {
            throw ChaosError(
                "a server with TLS or a socket file needs a local port for our own user, but this kernel does not "
                    + "tell who connects (sock_diag): use a redis:// URL, or another machine")
        }
    }

    /// Nil for a socket that is not connected, because the kernel reports a closed one as root's.
    fileprivate static func user(from client: SocketAddress?, to server: SocketAddress?) -> uid_t? {
        guard case .v4(let client) = client, case .v4(let server) = server else { return nil }
        let kernel = socket(AF_NETLINK, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), protocolNumber)
        guard kernel >= 0 else { return nil }
        defer { close(kernel) }
        let question = request(client.address, server.address)
        _ = question.withUnsafeReadableBytes { send(kernel, $0.baseAddress, $0.count, 0) }
        // The kernel has answered when `send` returns.
        var bytes = [UInt8](repeating: 0, count: 512)
        let count = recv(kernel, &bytes, bytes.count, Int32(MSG_DONTWAIT))
        let reply = ByteBuffer(bytes: bytes.prefix(max(0, count)))
        guard reply.getInteger(at: offsets.type, endianness: .host) == messageType,
            reply.getInteger(at: offsets.state) == established
        else { return nil }
        return reply.getInteger(at: offsets.user, endianness: .host)
    }

    private static func request(_ client: sockaddr_in, _ server: sockaddr_in) -> ByteBuffer {
        var request = ByteBuffer()
        // nlmsghdr has the length, the type, the flag NLM_F_REQUEST, and no sequence number or sender.
        request.writeMultipleIntegers(UInt32(72), messageType, UInt16(1), UInt64(0), endianness: .host)
        // inet_diag_req_v2 asks for no extensions, in any state.
        request.writeMultipleIntegers(UInt8(AF_INET), UInt8(IPPROTO_TCP), UInt16(0), UInt32.max)
        // inet_diag_sockid takes ports and addresses in the order of bytes that they have already.
        request.writeMultipleIntegers(client.sin_port, server.sin_port, endianness: .host)
        for end in [client, server] {
            request.writeInteger(end.sin_addr.s_addr, endianness: .host)
            request.writeRepeatingByte(0, count: 12)
        }
        // It names no interface and no cookie.
        request.writeMultipleIntegers(UInt32(0), UInt64.max)
        return request
    }
}
