import Foundation

/// Decodes base64 as mails really have it: without padding, in several padded pieces, cut off, or followed by the
/// plain footer of a mailing list.
enum MailBase64 {
    /// - Returns: the bytes themselves if they are not base64 from their first line on.
    static func decoded(_ coded: ArraySlice<UInt8>) -> [UInt8] {
        var (bytes, piece): ([UInt8], Data) = ([], Data())
        for line in coded.split(separator: 0x0A) {
            if isText(line) {
                if bytes.isEmpty, piece.isEmpty { return Array(coded) }
                break
            }
            for part in line.split(separator: UInt8(ascii: "="), omittingEmptySubsequences: false) {
                piece += part.filter(isDigit)
                if part.endIndex < line.endIndex { finish(&piece, into: &bytes) }
            }
        }
        finish(&piece, into: &bytes)
        return bytes
    }

    private static func finish(_ piece: inout Data, into bytes: inout [UInt8]) {
        // One digit is less than a byte.
        if piece.count % 4 == 1 { piece.removeLast() }
        piece += repeatElement(UInt8(ascii: "="), count: -piece.count & 3)
        bytes += Data(base64Encoded: piece) ?? Data()
        piece = Data()
    }

    private static func isDigit(_ byte: UInt8) -> Bool {
        byte.isASCIIWord || byte == UInt8(ascii: "+") || byte == UInt8(ascii: "/")
    }

    /// Servers add a few other characters when they break long lines. Text has many more.
    private static func isText(_ line: ArraySlice<UInt8>) -> Bool {
        guard let first = line.firstIndex(where: { $0 > 0x20 }), let last = line.lastIndex(where: { $0 > 0x20 }) else {
            return false
        }
        return line[first...last].count { !isDigit($0) && $0 != UInt8(ascii: "=") } * 16 > last - first + 1
    }
}
