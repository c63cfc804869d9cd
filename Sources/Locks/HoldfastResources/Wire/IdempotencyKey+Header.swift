import HoldfastRuntime

/// The header's value is a String of structured fields, in quotes (RFC 9651 §3.3.3), which allows only printable ASCII.
/// Any other key is sent as a Display String, `%"f%c3%bc"` (§3.3.8).
extension IdempotencyKey {
    package var headerText: String {
        if text.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) {
            return "\"\(text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\""))\""
        }
        var encoded = ""
        for byte in text.utf8 {
            if (0x20...0x7E).contains(byte), byte != UInt8(ascii: "%"), byte != UInt8(ascii: "\"") {
                encoded.append(Character(UnicodeScalar(byte)))
            } else {
                encoded += "%" + [byte].hex
            }
        }
        return "%\"\(encoded)\""
    }

    /// - Throws: ``ResourceError/invalid(_:)`` for anything but one of the two forms.
    package init(headerText: String) throws(ResourceError) {
        var rest = Array(headerText.utf8)[...]
        while rest.first == 0x20 { rest.removeFirst() }
        while rest.last == 0x20 { rest.removeLast() }
        let isDisplay = rest.first == UInt8(ascii: "%")
        if isDisplay { rest.removeFirst() }
        guard rest.count >= 2, rest.popFirst() == UInt8(ascii: "\""), rest.popLast() == UInt8(ascii: "\""),
            rest.allSatisfy({ (0x20...0x7E).contains($0) }),
            let text = isDisplay ? Self.display(rest) : Self.string(rest)
        else { throw .invalid("write the key in quotes: \(FencingHeaders.key): \"8e03978e-40d5\"") }
        try self.init(text)
    }

    private static func string(_ content: ArraySlice<UInt8>) -> String? {
        var bytes: [UInt8] = []
        var rest = content
        while let byte = rest.popFirst() {
            guard byte != UInt8(ascii: "\"") else { return nil }
            if byte != UInt8(ascii: "\\") {
                bytes.append(byte)
            } else if let escaped = rest.popFirst(), escaped == UInt8(ascii: "\\") || escaped == UInt8(ascii: "\"") {
                bytes.append(escaped)
            } else {
                return nil
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func display(_ content: ArraySlice<UInt8>) -> String? {
        let text = String(decoding: content, as: UTF8.self)
        // Lower-case digits only, says the standard: one text has one form.
        return text.contains(/"|%.?[A-F]/) ? nil : text.percentDecoded
    }
}
