import Foundation

/// The unreserved characters of RFC 3986.
private let unreserved = CharacterSet(
    charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~")

extension StringProtocol {
    /// The text in UTF-8, with `%XX` for each byte but the unreserved characters.
    package var percentEncoded: String { addingPercentEncoding(withAllowedCharacters: unreserved) ?? "" }

    /// The text that was percent-encoded as UTF-8. Nil if it was not.
    package var percentDecoded: String? {
        guard utf8.contains(UInt8(ascii: "%")) else { return String(self) }
        // Foundation drops a byte order mark at the beginning, and we would find another name's value.
        return "x\(self)".removingPercentEncoding.map { String($0.unicodeScalars.dropFirst()) }
    }
}
