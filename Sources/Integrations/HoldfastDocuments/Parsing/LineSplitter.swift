/// Divides text into lines, whatever ends them: LF, CR LF or CR.
struct LineSplitter {
    /// A longer line comes in several pieces, so that a file without line ends needs no more memory than another.
    static let longest = 32 << 10

    private var line: [UInt8] = []
    private var endedWithCR = false

    mutating func read(_ text: [UInt8], _ take: (String) -> Void) {
        var start = text.startIndex
        for (place, byte) in text.enumerated() where byte == 0x0A || byte == 0x0D {
            let wasCR = endedWithCR && place == start
            endedWithCR = byte == 0x0D
            if byte == 0x0A, wasCR {
                start = place + 1
                continue
            }
            line += text[start..<place]
            start = place + 1
            end(take)
        }
        if start < text.endIndex {
            endedWithCR = false
            line += text[start...]
            while line.count > Self.longest { cut(take) }
        }
    }

    mutating func finish(_ take: (String) -> Void) {
        if !line.isEmpty { end(take) }
    }

    private mutating func end(_ take: (String) -> Void) {
        while line.count > Self.longest { cut(take) }
        take(String(decoding: line, as: UTF8.self))
        line.removeAll(keepingCapacity: true)
    }

    /// Hands over the front of a long line, up to a space if there is one.
    private mutating func cut(_ take: (String) -> Void) {
        let front = line[..<Self.longest]
        var end = front.lastIndex(of: 0x20).map { $0 + 1 } ?? Self.longest
        while end > 0, line[end] & 0xC0 == 0x80 { end -= 1 }
        take(String(decoding: line[..<end], as: UTF8.self))
        line.removeFirst(end)
    }
}
