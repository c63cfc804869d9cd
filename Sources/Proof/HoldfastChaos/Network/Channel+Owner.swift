import Foundation
import NIOCore

extension Channel {
    /// Whether a process of our own user has opened this TCP connection. Linux lists the owner of each socket.
    var isFromOwnUser: Bool {
        guard let client = remoteAddress?.listed, let server = localAddress?.listed else { return false }
        // A client with a socket for IPv6 is in the second table, where its addresses have a prefix.
        return ["/proc/net/tcp", "/proc/net/tcp6"].contains { table in
            // `String(contentsOfFile:)` stops at the first short read, which here is after 4 KB.
            let bytes = try? FileHandle(forReadingAtPath: table)?.readToEnd()
            return String(decoding: bytes ?? Data(), as: UTF8.self).split(separator: "\n").contains { line in
                let fields = line.split(separator: " ")
                // Only the state 01, "established", has a reliable owner: a closed socket is listed as root's.
                return fields[1].hasSuffix(client) && fields[2].hasSuffix(server) && fields[3] == "01"
                    && uid_t(fields[7]) == geteuid()
            }
        }
    }
}

extension SocketAddress {
    /// An IPv4 address with its port, as the tables in `/proc/net` write it.
    fileprivate var listed: String? {
        guard case .v4(let host) = self, let port else { return nil }
        return String(format: "%08X:%04X", host.address.sin_addr.s_addr, port)
    }
}
