/// The address of a PostgreSQL database, as libpq reads it. It prints without its password.
package struct PostgresURL: Sendable, Hashable, CustomStringConvertible {
    private static let usualConnections: Int = 8

    /// Without `max_connections`, which libpq does not know.
    let text: String
    /// The most connections of one process, from the parameter `max_connections`. Nil if that is no such number.
    package let mostConnections: Int?

    /// - Returns: nil if the text does not begin like such a URL.
    package init?(_ text: String) {
        guard text.hasPrefix("postgresql://") || text.hasPrefix("postgres://") else { return nil }
        let parts: [Substring] = text.split(separator: "?", maxSplits: 1)
        let parameters: [Substring] = parts.dropFirst().flatMap { $0.split(separator: "&") }
        let name: String = "max_connections="
        guard let setting = parameters.last(where: { $0.hasPrefix(name) }) else {
            self.text = text
            mostConnections = Self.usualConnections
            return
        }
        let others: String = parameters.filter { !$0.hasPrefix(name) }.joined(separator: "&")
        self.text = parts[0] + (others.isEmpty ? "" : "?\(others)")
        mostConnections = Int(setting.dropFirst(name.count)).flatMap { (1...1000).contains($0) ? $0 : nil }
    }

    package var hasPassword: Bool { userInfo?.contains(":") == true || text.lowercased().contains("password=") }

    package var description: String {
        guard !isAmbiguous else { return "postgresql://…" }
        let address: Substring = text.prefix { $0 != "?" }
        guard let userInfo, let colon = userInfo.firstIndex(of: ":") else { return String(address) }
        return String(text[..<colon] + address[userInfo.endIndex...])
    }

    /// Whether libpq may take a part of the password for a host, a port or a database, and quote it in a message.
    var isAmbiguous: Bool {
        if text.prefix(while: { $0 != "?" }).lowercased().contains("password=") { return true }
        guard let userInfo else { return false }
        if userInfo.contains("?"), userInfo.lowercased().contains("password=") { return true }
        return userInfo.contains(":") && userInfo.unicodeScalars.contains { "@/?".unicodeScalars.contains($0) }
    }

    /// All that stands between the scheme and the last `@`.
    private var userInfo: Substring? {
        let rest: Substring = text.drop { $0 != ":" }.dropFirst(3)
        return rest.unicodeScalars.lastIndex(of: "@").map { rest[..<$0] }
    }
}
