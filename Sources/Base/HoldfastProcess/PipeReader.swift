/// Reads the output of a child. The only buffer is the kernel's pipe of 64 KiB, so a child that writes too fast has to
/// wait.
public final class PipeReader: Sendable {
    private let pipe: Pipe

    init(_ descriptor: Int32) { pipe = Pipe(descriptor) }

    /// The next bytes, at most `limit`. Nil at the end, which is reached when the last process has closed the pipe.
    /// Only one task at a time may read.
    ///
    /// - Throws: `CancellationError`; no data is lost then.
    public func read(upTo limit: Int = 65536) async throws -> [UInt8]? {
        while true {
            try Task.checkCancellation()
            guard let bytes = try pipe.read(upTo: limit) else { return nil }
            if !bytes.isEmpty { return bytes }
            try await pipe.ready()
        }
    }

    /// Reads everything up to the end.
    ///
    /// - Throws: `ProcessError.tooMuchOutput` after more than `limit` bytes, `CancellationError`.
    public func readAll(limit: Int = 1 << 20) async throws -> [UInt8] {
        var all: [UInt8] = []
        while let bytes = try await read() {
            all += bytes
            if all.count > limit { throw ProcessError.tooMuchOutput(limit: limit) }
        }
        return all
    }

    /// The lines without their line feeds. A line longer than `limit` bytes is split, so that no child can use up the
    /// memory of this process.
    public func lines(limit: Int = 65536) -> PipeLines { PipeLines(reader: self, limit: limit) }

    /// Closes this end of the pipe. The child's next write fails then.
    public func close() { pipe.close() }
}
