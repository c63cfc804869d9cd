import Glibc
import HoldfastHistory
import HoldfastRuntime
import Synchronization

/// Records that agents share, in a file that knows neither locks, tokens nor conditions: it accepts any write at any
/// time. Each write appends a line, so the file also tells in which order they took effect.
///
/// Only the first line of a call of the idempotent tool counts, as at a service with idempotency keys.
final class RecordFile: Sendable {
    struct Line: Sendable {
        let time: Instant
        let effect: OutsideEffects.Effect
        let change: RecordChange
    }

    struct Content: Sendable {
        var applied: [Line] = []
        /// The versions of the records that were written.
        var versions: [String: String] = [:]
        fileprivate var calls: Set<String> = []
        fileprivate var bytes: Int = 0
    }

    private let path: String
    private let descriptor: Int32
    private let known: Mutex<Content> = Mutex(Content())

    /// - Parameter directory: The run's.
    init(in directory: String) throws(ChaosError) {
        path = "\(directory)/records"
        descriptor = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0o600)
        if descriptor < 0 { throw ChaosError("cannot open \(path): \(String(cString: strerror(errno)))") }
    }

    deinit { close(descriptor) }

    /// One system call, so that a killed process has done it wholly or not at all.
    func append(_ line: Line) throws(ChaosError) {
        let words: [String] = [
            "\(line.time.nanoseconds)", line.effect.tool, line.effect.run, line.effect.place, line.change.id,
            line.change.writes.joined(separator: ","),
        ]
        let reads: [String] = line.change.reads.flatMap { [$0.key, $0.value] }
        let text: String = (words + reads).joined(separator: " ") + "\n"
        guard write(descriptor, text, text.utf8.count) == text.utf8.count else {
            throw ChaosError("cannot write \(path): \(String(cString: strerror(errno)))")
        }
    }

    /// Shows to ``isWriting(_:)`` that a write of this run is on its way, until `body` or the process ends.
    func announcingWrite(of run: String, _ body: () async throws -> Void) async throws {
        let notice: Int32 = try openNotice(of: run)
        defer { close(notice) }
        guard flock(notice, LOCK_SH) == 0 else { throw ChaosError("cannot announce a write of \(run)") }
        try await body()
    }

    func isWriting(_ run: String) throws(ChaosError) -> Bool {
        let notice: Int32 = try openNotice(of: run)
        defer { close(notice) }
        return flock(notice, LOCK_EX | LOCK_NB) != 0
    }

    private func openNotice(of run: String) throws(ChaosError) -> Int32 {
        let notice: Int32 = open("\(path).\(run)", O_RDONLY | O_CREAT | O_CLOEXEC, 0o600)
        if notice < 0 { throw ChaosError("cannot open \(path).\(run): \(String(cString: strerror(errno)))") }
        return notice
    }

    /// All that any process has written so far.
    func content() throws(ChaosError) -> Content {
        try known.withLock { content throws(ChaosError) in
            var buffer: [UInt8] = Array(repeating: 0, count: 1 << 14)
            while true {
                let count: Int = pread(descriptor, &buffer, 1 << 14, content.bytes)
                if count < 0 { throw ChaosError("cannot read \(path): \(String(cString: strerror(errno)))") }
                guard let end = buffer[..<count].lastIndex(of: UInt8(ascii: "\n")) else { return content }
                for text in String(decoding: buffer[..<end], as: UTF8.self).split(separator: "\n") {
                    guard let line = Line(text) else { throw ChaosError("\(path) has a damaged line: \(text)") }
                    content.add(line)
                }
                content.bytes += end + 1
            }
        }
    }
}

extension RecordFile.Content {
    fileprivate mutating func add(_ line: RecordFile.Line) {
        if line.effect.tool == RaceWork.keyedWriter, !calls.insert(line.change.id).inserted { return }
        applied.append(line)
        for record in line.change.writes { versions[record] = line.change.id }
    }
}

extension RecordFile.Line {
    fileprivate init?(_ text: Substring) {
        let words: [String] = text.split(separator: " ").map(String.init)
        guard words.count >= 6, words.count % 2 == 0, let nanoseconds = Int64(words[0]) else { return nil }
        let reads: [(String, String)] = stride(from: 6, to: words.count, by: 2).map { (words[$0], words[$0 + 1]) }
        let writes: Set<String> = Set(words[5].split(separator: ",").map(String.init))
        self.init(
            time: Instant(nanoseconds: nanoseconds),
            effect: OutsideEffects.Effect(tool: words[1], run: words[2], place: words[3]),
            change: RecordChange(id: words[4], reads: Dictionary(reads) { $1 }, writes: writes))
    }
}
