import Foundation
import HoldfastProcess

/// The variables that configure this program, as their users mean them. No shell reads a file of variables: Docker, for
/// example, keeps the quotes around a value, and nobody replaces `~`.
enum GivenVariable {
    /// - Returns: nil if it is not set.
    static func text(_ name: String) -> String? { Environment.variable(name).map(meant) }

    static func meant(_ value: String) -> String {
        let value = value.trimmingCharacters(in: .whitespacesAndNewlines)
        let inner = value.dropFirst().dropLast()
        let isQuoted = value.count > 1 && value.first == value.last && "\"'".contains(value.prefix(1))
        return GivenFile.fromHome(isQuoted && !inner.contains(value.prefix(1)) ? String(inner) : value)
    }
}
