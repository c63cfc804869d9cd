import Glibc

/// All calls of the operating system that the locks, their Redis client and fenced values make themselves. The rest of
/// their work goes through SwiftNIO and Foundation.
package enum Linux {
    package struct Failure: Error, CustomStringConvertible {
        let code: Int32

        package var description: String { String(cString: strerror(code)) }
    }

    package static var processID: Int32 { getpid() }

    /// Nil if the machine has no name.
    package static var hostName: String? {
        var name = [CChar](repeating: 0, count: 65)
        guard gethostname(&name, name.count - 1) == 0, name[0] != 0 else { return nil }
        return String(decoding: name.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    /// This clock also counts the time for which the machine was suspended, as the lease on a server does.
    static var nanosecondsSinceBoot: Int64 { read(CLOCK_BOOTTIME) }

    static var nanosecondsSinceEpoch: Int64 { read(CLOCK_REALTIME) }

    /// - Parameter count: At most 32, for more than 256 bytes at once are refused.
    static func randomWords(_ count: Int) -> [UInt64] {
        [UInt64](unsafeUninitializedCapacity: count) { buffer, filled in
            let bytes = UnsafeMutableRawBufferPointer(buffer)
            if let start = bytes.baseAddress {
                precondition(getentropy(start, bytes.count) == 0, "the kernel gives no random numbers")
            }
            filled = count
        }
    }

    /// Writes to a socket, and raises no SIGPIPE. Returns the number of bytes that the socket has taken, or -1.
    package static func send(_ bytes: UnsafeRawBufferPointer, to socket: Int32) -> Int {
        Glibc.send(socket, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL))
    }

    /// Makes the socket's end discard what is still unsent, and reset the connection.
    package static func resetOnClose(_ socket: Int32) {
        var option = linger(l_onoff: 1, l_linger: 0)
        setsockopt(socket, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
    }

    /// Says in plain words what the `errno` of a socket means.
    package static func sentence(forSocketError code: Int32) -> String {
        switch code {
        case ECONNREFUSED: "connection refused: no server listens there"
        case ECONNRESET, EPIPE: "the server reset the connection"
        case ENOENT: "there is no such socket file"
        case EACCES, EPERM: "permission denied"
        case ETIMEDOUT: "no answer from the host in time"
        case EHOSTUNREACH, ENETUNREACH: "there is no route to the host"
        case EMFILE, ENFILE: "this process has no free file descriptor"
        default: Failure(code: code).description.lowercased()
        }
    }

    package static func contents(ofFile path: String, atMost limit: Int) throws(Failure) -> [UInt8] {
        let file: Int32 = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw Failure(code: errno) }
        defer { close(file) }
        return try read(file, atMost: limit)
    }

    /// Reads to the end of the file or to the limit.
    /// - Parameter socket: The read fails as soon as this socket is shut down. `poll` ignores a negative one.
    private static func read(_ file: Int32, atMost limit: Int, while socket: Int32 = -1) throws(Failure) -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: limit)
        while bytes.count < limit {
            var watched: [pollfd] = [pollfd(fd: file, events: Int16(POLLIN), revents: 0)]
            watched.append(pollfd(fd: socket, events: 0, revents: 0))
            let isReady: Bool = poll(&watched, 2, -1) > 0
            if watched[1].revents != 0 { throw Failure(code: ECANCELED) }
            let count: Int = isReady ? Glibc.read(file, &chunk, limit - bytes.count) : -1
            if count == 0 { break }
            if count < 0, errno != EINTR { throw Failure(code: errno) }
            bytes += chunk.prefix(max(0, count))
        }
        return bytes
    }

    private static func read(_ clock: clockid_t) -> Int64 {
        // A pair in place of `timespec()`. In some builds the compiler finds the members of that type in a module that
        // cannot be imported.
        var time: (seconds: Int, nanoseconds: Int) = (0, 0)
        let status: Int32 = withUnsafeMutablePointer(to: &time) { pointer in
            pointer.withMemoryRebound(to: timespec.self, capacity: 1) { clock_gettime(clock, $0) }
        }
        precondition(status == 0, "the kernel has no clock \(clock)")
        return Int64(time.seconds) * 1_000_000_000 + Int64(time.nanoseconds)
    }
}

extension Linux {
    /// A command line of `/bin/sh` that runs in a session of its own, and whose standard error is discarded.
    package final class Shell: Sendable {
        /// The outer shell holds a socket. It kills its process group if the socket ends without a line, as it does
        /// when this process dies. It also sends the exit status there, because a collector of orphans may reap it.
        private static let script: String = """
            exec 3<&0 </dev/null 2>/dev/null
            { read -r line <&3 || kill -s KILL 0; } >/dev/null &
            /bin/sh -c "$0" 3<&-
            printf %03d $? >&3
            exec >/dev/null
            wait
            """
        /// `POSIX_SPAWN_SETSID`, which Swift does not import.
        private static let newSession: Int32 = 0x80

        private let process: pid_t
        private let socket: Int32
        private let output: Int32

        package init(_ line: String) throws(Failure) {
            var sockets: [Int32] = [-1, -1]
            var pipeEnds: [Int32] = [-1, -1]
            let kind = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
            var code: Int32 = socketpair(AF_UNIX, kind, 0, &sockets) == 0 && pipe(&pipeEnds) == 0 ? 0 : errno
            for end in pipeEnds { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
            var process = pid_t.zero
            if code == 0 { code = Self.spawn(line, input: sockets[1], output: pipeEnds[1], &process) }
            for unused in code == 0 ? [sockets[1], pipeEnds[1]] : sockets + pipeEnds { close(unused) }
            guard code == 0 else { throw Failure(code: code) }
            self.process = process
            socket = sockets[0]
            output = pipeEnds[0]
        }

        deinit {
            close(socket)
            close(output)
        }

        /// Kills the command with all that it has started, and makes ``finish(reading:)`` fail. Any thread may call it.
        package func kill() { shutdown(socket, Int32(SHUT_RDWR)) }

        /// Blocks until the command has ended. One that prints `limit` bytes is killed, and has no exit status.
        package func finish(reading limit: Int) throws(Failure) -> (output: [UInt8], status: Int?) {
            defer {
                kill()
                while waitpid(process, nil, 0) < 0, errno == EINTR {}
            }
            let printed: [UInt8] = try Linux.read(output, atMost: limit, while: socket)
            guard printed.count < limit else { return (printed, nil) }
            let status: [UInt8] = try Linux.read(socket, atMost: 3, while: socket)
            // An agent that the command has started in the background may stay.
            _ = [UInt8(ascii: "\n")].withUnsafeBytes { Linux.send($0, to: socket) }
            return (printed, Int(String(decoding: status, as: UTF8.self)))
        }

        /// - Returns: 0, or an error number.
        private static func spawn(_ line: String, input: Int32, output: Int32, _ process: inout pid_t) -> Int32 {
            var actions = posix_spawn_file_actions_t()
            posix_spawn_file_actions_init(&actions)
            defer { posix_spawn_file_actions_destroy(&actions) }
            posix_spawn_file_actions_adddup2(&actions, input, 0)
            posix_spawn_file_actions_adddup2(&actions, output, 1)

            var attributes = posix_spawnattr_t()
            posix_spawnattr_init(&attributes)
            defer { posix_spawnattr_destroy(&attributes) }
            var signals = sigset_t()
            sigemptyset(&signals)
            posix_spawnattr_setsigmask(&attributes, &signals)
            sigfillset(&signals)
            posix_spawnattr_setsigdefault(&attributes, &signals)
            posix_spawnattr_setflags(&attributes, Int16(newSession | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))

            let arguments: [UnsafeMutablePointer<CChar>?] = ["sh", "-c", script, line].map { (word: String) in
                strdup(word)
            }
            defer { for argument in arguments { free(argument) } }
            return posix_spawn(&process, "/bin/sh", &actions, &attributes, arguments + [nil], environ)
        }
    }
}
