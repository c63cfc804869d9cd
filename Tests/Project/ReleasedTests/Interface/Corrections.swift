import Foundation

/// Released results that were wrong and have been corrected: breaks that are meant, each with its reason.
///
/// A line is the name of a ``Break``, ` because `, and the reason in two words or more.
struct Corrections: Sendable {
    private var reasons: [String: String] = [:]

    init(text: String) throws {
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            guard let because = line.ranges(of: " because ").last,
                line[because.upperBound...].split(separator: " ").count >= 2
            else { throw CorrectionError(description: "write \"\(line) because …\", with a reason") }
            reasons[String(line[..<because.lowerBound])] = String(line[because.upperBound...])
        }
    }

    /// The breaks that nobody has explained.
    func unexplained(_ breaks: [Break]) -> [Break] { breaks.filter { reasons[$0.name] == nil } }

    /// Explanations of an area's breaks that are none (any more).
    func idle(_ breaks: [Break], of area: String) -> [String] {
        let names = Set(breaks.map(\.name))
        return reasons.keys.filter { $0.hasPrefix("\(area), ") && !names.contains($0) }.sorted()
    }
}

struct CorrectionError: Error, CustomStringConvertible { let description: String }
