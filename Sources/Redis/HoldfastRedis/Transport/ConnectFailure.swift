import HoldfastRuntime
import NIOCore
import NIOPosix

/// Says in plain words why a socket could not be opened, or broke.
enum ConnectFailure {
    static func sentence(for error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            if let cause = error.connectionErrors.first?.error { return sentence(for: cause) }
            if error.dnsAError != nil || error.dnsAAAAError != nil { return "the host name does not resolve" }
            return "cannot connect"
        case let error as IOError: return Linux.sentence(forSocketError: error.errnoCode)
        case ChannelError.connectTimeout: return "no answer to the connection attempt in time"
        case SocketAddressError.unixDomainSocketPathTooLong: return "the path of the socket is too long"
        default: return String(describing: error)
        }
    }
}
