/// The address of a PostgreSQL database, as libpq reads it. It prints without its password.
package struct PostgresURL: Sendable, Hashable, CustomStringConvertible {
    let text: String

    /// - Returns: nil if the text does not begin like such a URL.
    package init?(_ text: String) {
        guard text.hasPrefix("postgresql://") || text.hasPrefix("postgres://") else { return nil }
        self.text = text
    }

    package var hasPassword: Bool { !passwords.isEmpty }

    package var description: String { String(masking(text).replacing(":…@", with: "@").prefix { $0 != "?" }) }

    /// libpq quotes the parts of a URL that it cannot read.
    func masking(_ message: String) -> String {
        passwords.reduce(message) { message, password in
            [(":", "@"), ("=", ""), ("\"", "\"")].reduce(message) {
                $0.replacing($1.0 + password + $1.1, with: $1.0 + "…" + $1.1)
            }
        }
    }

    private var passwords: [String] {
        let inFront: Substring? = text.firstMatch(of: /^\w+:\/\/[^:\/@]*:(.+)@/)?.output.1
        return ((inFront.map { [$0] } ?? []) + text.matches(of: /[?&](?:ssl)?password=([^&]+)/).map(\.output.1))
            .map(String.init)
    }
}
