import Glibc
import HoldfastRuntime
import Synchronization

/// Finds ports that nobody uses now.
enum FreePort {
    /// The ports to choose from: above what services use and below those that the kernel gives to outgoing
    /// connections. A server that is killed and restarted would else find its port taken by a client, at worst by one
    /// that tried to reach that very server and was connected to itself.
    static let range = 10_000..<32_768
    /// Each takes a file descriptor, so the oldest are given up.
    private static let mostReserved: Int = 64
    private static let reservations: Mutex<[Int32]> = Mutex([])

    /// - Parameter offset: The server also listens on the port that is so much higher.
    /// - Throws: `ClusterError.noFreePort` after 200 tries.
    static func choose(avoiding taken: Set<Int>, alsoAbove offset: Int = 0, runtime: any Runtime) throws(ClusterError)
        -> Int
    {
        let tries = 200
        for _ in 0..<tries {
            let port = range.lowerBound + Int(runtime.randomBits() % UInt64(range.count - offset))
            if Set([port, port + offset]).allSatisfy({ !taken.contains($0) && isFree($0) && reserve($0) }) {
                return port
            }
        }
        throw .noFreePort(tries: tries)
    }

    /// Keeps other clusters on this machine from choosing a port while its server is down. Their clients would write to
    /// each other's servers. The name of an abstract socket is free again when this process ends.
    /// - Returns: false if somebody has reserved the port.
    private static func reserve(_ port: Int) -> Bool {
        let descriptor: Int32 = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return true }
        var address: sockaddr_un = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: "\0holdfast-port-\(port)".utf8) }
        let failure: Int32? = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) == 0 ? nil : errno
            }
        }
        if let failure {
            close(descriptor)
            return failure != EADDRINUSE
        }
        reservations.withLock { held in
            held.append(descriptor)
            if held.count > mostReserved { close(held.removeFirst()) }
        }
        return true
    }

    /// Whether a server could listen on the loopback address now. It may be taken a moment later.
    static func isFree(_ port: Int) -> Bool {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        // As servers do: connections of an earlier server that linger are no obstacle.
        var yes: Int32 = 1
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = in_port_t(port).bigEndian
        address.sin_addr.s_addr = in_addr_t(0x7F00_0001).bigEndian
        return withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                // Without listening: a copy of this socket in a child that is being started must not occupy the port.
                bind(descriptor, address, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
            }
        }
    }
}
