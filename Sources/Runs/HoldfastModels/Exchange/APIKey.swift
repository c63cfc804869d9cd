/// A secret that never appears in a log, an error or a description.
public struct APIKey: Sendable, CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    let secret: String

    /// Drops white space around the key, because keys from files and environment variables often have some.
    public init(_ secret: String) {
        var text = secret[...]
        while text.first?.isWhitespace == true { text.removeFirst() }
        while text.last?.isWhitespace == true { text.removeLast() }
        self.secret = String(text)
    }

    public var description: String { "<API key>" }
    public var debugDescription: String { description }
    public var customMirror: Mirror { Mirror(self, children: []) }

    /// The text without the key. Some servers repeat the key in their error messages.
    package func redacted(_ text: String) -> String {
        secret.isEmpty ? text : text.replacing(secret, with: description)
    }
}
