extension [UInt8] {
    /// As the kernel takes names and words: with a NUL behind them.
    func withCString<Value>(_ body: (UnsafePointer<CChar>) -> Value) -> Value {
        (self + [0]).withUnsafeBytes { bytes in
            bytes.withMemoryRebound(to: CChar.self) { characters in
                guard let start = characters.baseAddress else { preconditionFailure("there is a NUL at least") }
                return body(start)
            }
        }
    }
}

extension String {
    /// Creates readable text from bytes. Bytes that are not UTF-8 are shown as `\xNN`.
    public init(showing bytes: [UInt8]) {
        self = ""
        var rest = bytes[...]
        while !rest.isEmpty {
            if let text = String(validating: rest, as: UTF8.self) {
                self += text
                return
            }
            let character = (1...4).lazy.compactMap { String(validating: rest.prefix($0), as: UTF8.self) }.first
            if let character {
                self += character
                rest = rest.dropFirst(character.utf8.count)
            } else {
                let digits = String(rest.removeFirst(), radix: 16)
                self += "\\x" + (digits.count < 2 ? "0" : "") + digits
            }
        }
    }
}
