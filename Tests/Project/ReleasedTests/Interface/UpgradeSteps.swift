import Foundation

/// The breaks that the changelog's upgrade steps tell users about.
///
/// A step names each of its breaks in a comment, such as `<!-- breaks: area, place: line -->`.
struct UpgradeSteps: Sendable {
    private let names: Set<String>

    /// - Parameter release: The version from which the steps begin.
    init(changelog: String, from release: String) {
        let lines = changelog.split(separator: "\n").drop { $0 != "### Upgrade from \(release)" }.dropFirst()
        // Only an indented comment belongs to a step. The subsections list the changes to programs.
        let steps = lines.prefix { !$0.hasPrefix("## ") && !$0.hasPrefix("### ") }.drop { !$0.hasPrefix("1. ") }
        names = Set(steps.compactMap { $0.wholeMatch(of: /\s+<!-- breaks: (.+) -->/).map { String($0.output.1) } })
    }

    /// The breaks that have no step.
    func unexplained(_ breaks: [Break]) -> [Break] { breaks.filter { !names.contains($0.name) } }

    /// What the steps call a break of an area, although it is none.
    func idle(_ breaks: [Break], of area: String) -> [String] {
        names.subtracting(breaks.map(\.name)).filter { $0.hasPrefix("\(area), ") }.sorted()
    }
}
