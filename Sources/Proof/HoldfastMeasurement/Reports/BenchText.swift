import Foundation

/// How a benchmark writes numbers for people.
package enum BenchText {
    /// Such as `12,345`, `12.3` and `0.0123`.
    package static func amount(_ value: Double) -> String {
        guard value >= 99.95 else { return String(format: "%.3g", value) }
        let digits: [Character] = Array(String(format: "%.0f", value))
        return digits.indices.map { ($0 > 0 && (digits.count - $0) % 3 == 0 ? "," : "") + String(digits[$0]) }.joined()
    }

    package static func time(_ microseconds: Double) -> String {
        switch microseconds {
        case ..<999.5: "\(amount(microseconds)) µs"
        case ..<999_500: "\(amount(microseconds / 1e3)) ms"
        default: "\(amount(microseconds / 1e6)) s"
        }
    }
}
