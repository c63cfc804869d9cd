import COpenSSL
import HoldfastJobs
import HoldfastRedis
import NIOCore
import Synchronization

/// Gives the scripts of one client the time of its `TestClock`.
///
/// The scripts are constants of the process, which other tests use with real time. So they are changed on their way to
/// the server.
struct ClockTransport: ByteTransport {
    private let base = NIOTransport()
    private let scripts = ShiftedScripts()

    func makeStrand() -> any Strand { base.makeStrand() }

    func open(
        _ address: RedisAddress, secure: Bool, timeout: Duration, on strand: any Strand, events: any ByteStreamEvents
    ) {
        base.open(address, secure: secure, timeout: timeout, on: strand, events: Events(events, scripts))
    }

    private final class Events: ByteStreamEvents {
        private let base: any ByteStreamEvents
        private let scripts: ShiftedScripts

        init(_ base: any ByteStreamEvents, _ scripts: ShiftedScripts) {
            self.base = base
            self.scripts = scripts
        }

        func opened(_ stream: any ByteStream) { base.opened(Stream(stream, scripts)) }
        func received(_ bytes: ByteBuffer) { base.received(bytes) }
        func writabilityChanged() { base.writabilityChanged() }
        func closed(_ reason: String?) { base.closed(reason) }
    }

    private final class Stream: ByteStream {
        private let base: any ByteStream
        private let scripts: ShiftedScripts
        /// The beginning of a command whose end has not been written yet.
        private let rest = Mutex(ByteBuffer())

        init(_ base: any ByteStream, _ scripts: ShiftedScripts) {
            self.base = base
            self.scripts = scripts
        }

        var isWritable: Bool { base.isWritable }
        var partsTaken: Int { base.partsTaken }

        func close() { base.close() }

        func abort() { base.abort() }

        func write(_ bytes: ByteBuffer) {
            var output = ByteBuffer()
            rest.withLock { input in
                input.writeImmutableBuffer(bytes)
                while let command = input.readCommand() { output.writeCommand(scripts.rewrite(command)) }
                input.discardReadBytes()
            }
            base.write(output)
        }
    }
}

private final class ShiftedScripts: Sendable {
    /// By the digests of the original sources.
    private let sources = Mutex<[String: ByteBuffer]>([:])

    func rewrite(_ command: [ByteBuffer]) -> [ByteBuffer] {
        guard command.count >= 3 else { return command }
        var source: ByteBuffer?
        switch String(buffer: command[0]) {
        // The original is loaded, because the process remembers the digest that the server returns.
        case "SCRIPT" where String(buffer: command[1]) == "LOAD": _ = add(command[2])
        case "EVAL": source = add(command[1])
        // The server knows only scripts that have passed here, so the client sends the source of any other.
        case "EVALSHA": source = sources.withLock { $0[String(buffer: command[1])] }
        default: break
        }
        return source.map { [ByteBuffer(string: "EVAL"), $0] + command[2...] } ?? command
    }

    private func add(_ source: ByteBuffer) -> ByteBuffer {
        var digest = [UInt8](repeating: 0, count: 20)
        let isDone: Bool = hf_sha1(Array(source.readableBytesView), source.readableBytes, &digest) == 1
        precondition(isDone, "libcrypto has no SHA-1, which a test with a clock needs")
        let name: String = digest.map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
        if let known = sources.withLock({ $0[name] }) { return known }
        let shifted = ByteBuffer(string: TestClock.shifted(String(buffer: source)))
        sources.withLock { $0[name] = shifted }
        return shifted
    }
}

/// A client sends each command as an array of bulk strings.
extension ByteBuffer {
    /// - Returns: nil if the command is not complete. Nothing is read then.
    fileprivate mutating func readCommand() -> [ByteBuffer]? {
        var input: ByteBuffer = self
        guard let count = input.readHeader() else { return nil }
        var command: [ByteBuffer] = []
        for _ in 0..<count {
            guard let length = input.readHeader(), let word = input.readSlice(length: length),
                input.readSlice(length: 2) != nil
            else { return nil }
            command.append(word)
        }
        self = input
        return command
    }

    fileprivate mutating func writeCommand(_ command: [ByteBuffer]) {
        writeString("*\(command.count)\r\n")
        for word in command {
            writeString("$\(word.readableBytes)\r\n")
            writeImmutableBuffer(word)
            writeString("\r\n")
        }
    }

    /// Reads a line such as `*3` or `$5`, and returns its number.
    private mutating func readHeader() -> Int? {
        guard let end = readableBytesView.firstIndex(of: UInt8(ascii: "\n")) else { return nil }
        return readString(length: end + 1 - readerIndex).flatMap { Int($0.dropFirst().dropLast()) }
    }
}
