package import HoldfastRuntime

/// Finds the first mistake in a text that should be JSON (RFC 8259). Foundation's decoder only says that there is one.
package enum JSONSyntax {
    /// - Throws: ``TextError`` with the position of the mistake.
    package static func check(_ text: String) throws(TextError) {
        let bytes: [UInt8] = Array(text.utf8)
        guard let (place, mistake) = JSONReader.mistake(in: bytes) else { return }
        let before: String = String(decoding: bytes[..<place], as: UTF8.self)
        switch mistake {
        case .expected(let what):
            let rest: String = String(decoding: bytes[place...].prefix(100), as: UTF8.self)
            let word: Substring = rest.prefix { !$0.isWhitespace && !",:[]{}".contains($0) }
            let found: Substring = word.isEmpty ? rest.prefix(1) : word.prefix(20)
            throw TextError(after: before, "\(what) is expected, not \(found.isEmpty ? "the end of the text" : found)")
        case .other(let reason): throw TextError(after: before, reason)
        }
    }
}
