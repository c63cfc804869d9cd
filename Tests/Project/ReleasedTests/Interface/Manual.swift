import Foundation

/// The words of the README, the manual and the examples. A Swift declaration is promised only if they show it.
struct Manual: Sendable {
    let words: Set<Substring>

    init(text: String) { words = Set(text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }) }

    init(in root: URL) throws {
        let files = try ["docs", "Examples"].flatMap { folder in
            try FileManager.default.subpathsOfDirectory(atPath: root.appending(path: folder).path)
                .filter { $0.hasSuffix(".md") || $0.hasSuffix(".swift") }.map { "\(folder)/\($0)" }
        }
        let texts = try (files + ["README.md"]).map {
            try String(contentsOf: root.appending(path: $0), encoding: .utf8)
        }
        self.init(text: texts.joined(separator: "\n"))
    }

    /// Whether the manual names a member. Initializers, subscripts and operators are used without a name.
    private func shows(_ line: String) -> Bool {
        guard let name = line.firstMatch(of: /^[^(:]*\b(?:func|var|let|case|typealias) `?(\w+)/) else { return true }
        return line.hasPrefix(Interface.demand) || words.contains(name.output.1)
    }

    /// The part of each module's interface that a program which follows the manual can use: the types that it names,
    /// and those that their members take or return, each with the members that it names.
    func shown(_ modules: [String: Interface]) -> [String: Interface] {
        func isKnown(_ place: String, _ known: Set<Substring>) -> Bool {
            let type = place.firstMatch(of: /\b(?:struct|enum|class|actor|protocol|extension) ([\w.]+)/)?.output.1
            return (type ?? "").split(separator: ".").allSatisfy(known.contains)
        }
        var known = words
        while true {
            let shown = modules.mapValues { module in
                module.places.filter { isKnown($0.key, known) }.reduce(into: Interface()) { shown, place in
                    shown.add(place.value.filter(shows), at: place.key)
                }
            }
            let reached = Manual(text: shown.values.map(\.text).joined()).words
            if reached.isSubset(of: known) { return shown }
            known.formUnion(reached)
        }
    }
}
