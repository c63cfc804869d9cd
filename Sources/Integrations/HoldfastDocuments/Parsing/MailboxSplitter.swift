/// Finds the mails in the pieces of a mailbox. Each follows a line that begins with `From `.
struct MailboxSplitter {
    private static let mark: [UInt8] = Array("\nFrom ".utf8)
    /// Enough bytes for such a line and the first headers.
    private static let lookAhead: Int = 1024

    /// The bytes of the mail that has not ended yet.
    private(set) var rest: [UInt8] = []
    private var searched: Int = 0

    /// - Returns: The mails that are complete now.
    mutating func add(_ piece: [UInt8], isLast: Bool = false) -> [ArraySlice<UInt8>] {
        rest += piece
        let end: Int = isLast ? rest.count : max(searched, rest.count - Self.lookAhead)
        var starts: [Int] = [0]
        while let next = rest[searched..<min(rest.count, end + Self.mark.count)].firstRange(of: Self.mark)?.lowerBound,
            next < end
        {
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

    /// Not all programs escape a sentence that begins with "From", so a mail needs a usual header, or a
    /// full date in that line.
    private static func beginsMail(_ bytes: ArraySlice<UInt8>) -> Bool {
        let line: String = String(decoding: bytes.prefix { $0 != 0x0A }, as: UTF8.self)
        if line.contains(/[A-Z][a-z]{2} +\d\d? \d\d:\d\d.* \d{4}/) { return true }
        let next: Int = bytes.firstRange(of: mark)?.lowerBound ?? bytes.endIndex
        let mail: MailPart = MailPart(afterFirstLine(bytes[..<next]))
        return [
            "from", "to", "subject", "date", "received", "return-path", "delivered-to", "message-id",
            "x-mozilla-status",
        ].contains { mail.header($0) != nil }
    }

    private static func afterFirstLine(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        bytes.drop { $0 != 0x0A }.dropFirst()
    }
}
