import Glibc

/// The little of Redis' protocol that the network must understand.
enum RESP {
    /// A line, and the string that it announces, if any.
    struct Piece {
        let line: ArraySlice<UInt8>
        let string: ArraySlice<UInt8>?
    }

    /// The fields of INFO that Holdfast needs. Most others measure the real process, and so differ from run to run.
    private static let keptFields: [StaticString] = [
        "redis_version", "redis_mode", "server_mode", "run_id", "uptime_in_seconds", "role", "maxmemory",
        "maxmemory_policy", "evicted_keys", "aof_enabled", "aof_last_write_status", "rdb_last_bgsave_status",
        "second_repl_offset", "connected_slaves", "loading",
    ]

    /// - Returns: The whole pieces, and the bytes of an unfinished one.
    static func pieces(of bytes: [UInt8]) -> (pieces: [Piece], rest: ArraySlice<UInt8>) {
        var pieces: [Piece] = []
        var start = 0
        while let end = find("\r\n", in: bytes, from: start) {
            let isString = bytes[start] == UInt8(ascii: "$") || bytes[start] == UInt8(ascii: "=")
            let length = isString ? Int(String(decoding: bytes[start + 1..<end], as: UTF8.self)) ?? -1 : -1
            let next = length < 0 ? end + 2 : end + length + 4
            guard next <= bytes.count else { break }
            pieces.append(Piece(line: bytes[start..<end], string: length < 0 ? nil : bytes[end + 2..<next - 2]))
            start = next
        }
        return (pieces, bytes[start...])
    }

    /// Writes the pieces again. `replace` may give another text for a string.
    static func encode(_ pieces: [Piece], replace: (ArraySlice<UInt8>) -> String?) -> [UInt8] {
        var bytes: [UInt8] = []
        for piece in pieces {
            if let text = piece.string.flatMap(replace) {
                bytes += "$\(text.utf8.count)\r\n\(text)\r\n".utf8
                continue
            }
            bytes += piece.line
            bytes += [13, 10]
            guard let string = piece.string else { continue }
            bytes += string
            bytes += [13, 10]
        }
        return bytes
    }

    static func withoutMeasurements(_ bytes: [UInt8]) -> [UInt8] {
        guard find("\r\n# ", in: bytes) != nil || find("txt:# ", in: bytes) != nil else { return bytes }
        let (pieces, rest) = pieces(of: bytes)
        let kept = encode(pieces) { string in
            guard string.starts(with: "# ".utf8) || string.starts(with: "txt:# ".utf8) else { return nil }
            var lines: [UInt8] = []
            var start = string.startIndex
            while let end = find("\r\n", in: bytes, from: start), end < string.endIndex {
                if keptFields.contains(where: { isLine(of: $0, bytes[start..<end]) }) {
                    lines += bytes[start..<end + 2]
                }
                start = end + 2
            }
            return String(decoding: lines, as: UTF8.self) + "used_memory:1000000\r\n"
        }
        return kept + rest
    }

    static func contains(_ word: String, in bytes: [UInt8]) -> Bool {
        pieces(of: bytes).pieces.contains { $0.string?.elementsEqual(word.utf8) == true }
    }

    /// One line for people. Long or binary strings, such as scripts, appear as their lengths.
    static func text(of bytes: [UInt8]) -> String {
        pieces(of: bytes).pieces.map { piece in
            let word = piece.string ?? piece.line
            let isShown = word.count <= 600 && word.allSatisfy { (32..<127).contains($0) }
            return isShown ? String(decoding: word, as: UTF8.self) : "<\(word.count) bytes>"
        }
        .joined(separator: " ")
    }

    private static func isLine(of field: StaticString, _ line: ArraySlice<UInt8>) -> Bool {
        let length = field.utf8CodeUnitCount
        guard line.count > length, line[line.startIndex + length] == UInt8(ascii: ":") else { return false }
        return field.withUTF8Buffer { line.starts(with: $0) }
    }

    private static func find(_ text: StaticString, in bytes: [UInt8], from start: Int = 0) -> Int? {
        bytes.withUnsafeBytes { buffer in
            guard let base = buffer.baseAddress else { return nil }
            var place = start
            while place < buffer.count, let found = memchr(base + place, Int32(text.utf8Start[0]), buffer.count - place)
            {
                place = base.distance(to: found)
                guard place + text.utf8CodeUnitCount <= buffer.count else { return nil }
                if memcmp(found, text.utf8Start, text.utf8CodeUnitCount) == 0 { return place }
                place += 1
            }
            return nil
        }
    }
}
