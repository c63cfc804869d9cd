/// Finds the mails in the pieces of a mailbox. Each follows a line that begins with `From `.
struct MailboxSplitter {
    private static let mark: [UInt8] = Array("\nFrom ".utf8)
    /// Enough bytes for such a line and the name of a header.
    private static let lookAhead: Int = 1024

    /// The bytes of the mail that has not ended yet.
    private(set) var rest: [UInt8] = []
    private var searched: Int = 0

    /// - Returns: The mails that are complete now.
    mutating func add(_ piece: [UInt8], isLast: Bool = false) -> [ArraySlice<UInt8>] {
        rest += piece
        let end: Int = isLast ? rest.count : max(searched, rest.count - Self.lookAhead)
        var starts: [Int] = [0]
        while let next = rest[searched...].firstRange(of: Self.mark)?.lowerBound, next < end {
            searched = next + 1
            if Self.beginsMail(rest[searched...].prefix(Self.lookAhead)) { starts.append(searched) }
        }
        if isLast { starts.append(rest.count) }
        let mails: [ArraySlice<UInt8>] = zip(starts, starts.dropFirst()).map { Self.afterFirstLine(rest[$0..<$1]) }
        let done: Int = starts[starts.count - 1]
        rest.removeFirst(done)
        searched = end - done
        return mails.filter { !$0.isEmpty }
    }

    /// Not all programs escape a sentence that begins with "From", so a header must follow.
    private static func beginsMail(_ bytes: ArraySlice<UInt8>) -> Bool {
        let line: ArraySlice<UInt8> = afterFirstLine(bytes)
        let name: ArraySlice<UInt8> = line.prefix { $0.isASCIIWord || "-_".utf8.contains($0) }
        return !name.isEmpty && line.dropFirst(name.count).first == UInt8(ascii: ":")
            || line.starts(with: ">From ".utf8)
    }

    private static func afterFirstLine(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        bytes.drop { $0 != 0x0A }.dropFirst()
    }
}
