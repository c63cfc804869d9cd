import Foundation
import HoldfastChaos

/// Reads what a `count` command prints.
enum EffectCounts {
    /// - Parameter output: One line an effect: its name, if there are several, and then a number.
    /// - Throws: `ChaosError` for a line that does not end with a number.
    static func parse(_ output: String) throws(ChaosError) -> [String: Int] {
        let separators: CharacterSet = CharacterSet(charactersIn: "|,;:").union(.whitespaces)
        var counts: [String: Int] = [:]
        for line in output.split(whereSeparator: \.isNewline).map({ $0.trimmingCharacters(in: .whitespaces) }) {
            guard let last = line.components(separatedBy: separators).last, !line.isEmpty else { continue }
            guard let number = Int32(last) else {
                throw ChaosError(
                    "count: each line must end with a whole number, as in 'order-7|1', but the command printed "
                        + "'\(line.prefix(100))'. Switch off its headings, as psql -At does")
            }
            counts[line.dropLast(last.count).trimmingCharacters(in: separators), default: 0] += Int(number)
        }
        return counts
    }
}
