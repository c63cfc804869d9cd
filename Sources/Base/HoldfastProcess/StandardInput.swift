import Glibc

/// The standard input of this process. It is not switched to non-blocking, which other processes that share it would
/// feel.
public final class StandardInput: Sendable {
    private let pipe: Pipe

    /// - Throws: `ProcessError.system` if this process has none.
    public init() throws(ProcessError) { pipe = try Pipe(sharing: STDIN_FILENO, toWrite: false) }

    /// The next bytes; nil at the end. One task at a time may read.
    /// - Throws: `CancellationError`, `ProcessError.system`.
    public func read(upTo limit: Int = 65536) async throws -> [UInt8]? {
        while true {
            try await pipe.becomeReady(for: POLLIN)
            guard let bytes = try pipe.read(upTo: limit) else { return nil }
            if !bytes.isEmpty { return bytes }
        }
    }
}

/// The standard output of this process, for long texts that a slow reader may hold up. See ``StandardInput``.
public final class StandardOutput: Sendable {
    /// A pipe that is ready takes so much without blocking.
    private static let piece = 4096
    private let pipe: Pipe

    /// - Throws: `ProcessError.system` if this process has none.
    public init() throws(ProcessError) { pipe = try Pipe(sharing: STDOUT_FILENO, toWrite: true) }

    /// Writes all of it. One task at a time may write.
    /// - Throws: `ProcessError.closedPipe` when the reader has gone, `CancellationError`.
    public func write(_ bytes: [UInt8]) async throws {
        var rest = bytes[...]
        while !rest.isEmpty {
            try await pipe.becomeReady(for: POLLOUT)
            var code: Int32 = 0
            let written = pipe.ifOpen { descriptor in
                rest.prefix(Self.piece).withUnsafeBytes { bytes in
                    let count = Glibc.write(descriptor, bytes.baseAddress, bytes.count)
                    if count < 0 { code = errno }
                    return max(0, count)
                }
            }
            guard let written, code != EPIPE else { throw ProcessError.closedPipe }
            if code != 0, code != EINTR, code != EAGAIN {
                throw ProcessError.system(operation: "writing output", errno: code)
            }
            rest = rest.dropFirst(written)
        }
    }
}

extension Pipe {
    fileprivate convenience init(sharing descriptor: Int32, toWrite: Bool) throws(ProcessError) {
        let copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 3)
        if copy < 0 { throw .system(operation: "opening a standard stream", errno: errno) }
        self.init(copy, toWrite: toWrite)
    }

    /// Suspends until the descriptor is ready for sure, since using it would block otherwise.
    fileprivate func becomeReady(for events: Int32) async throws {
        while true {
            try Task.checkCancellation()
            let isReady = ifOpen { descriptor in
                var request = pollfd(fd: descriptor, events: Int16(events), revents: 0)
                return poll(&request, 1, 0) > 0
            }
            if isReady != false { return }
            try await ready()
        }
    }
}
