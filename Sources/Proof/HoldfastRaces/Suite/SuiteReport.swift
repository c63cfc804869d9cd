import HoldfastHistory
import HoldfastTerminal

/// The races of a whole suite: its findings by cause and harm, and what could not be raced.
struct SuiteReport: Sendable {
    struct Race: Sendable {
        let operation: SuiteOperation
        let result: OperationSearch.Result
        /// Whether an earlier race has had the same statements, so that a pass does not need this one.
        var isSimilar: Bool = false

        var isLate: Bool { result.doubt == OperationSearch.lateDoubt }
        var isDecided: Bool { result.doubt == nil || !result.findings.isEmpty }
    }

    /// The findings of all operations that have one cause.
    struct Group: Sendable {
        /// The worst one, and among equals the one with the shortest story.
        let finding: SuiteFinding
        let operations: [String]
        let isNew: Bool

        /// What a reader needs besides the story, as labels and texts.
        var facts: [(label: String, text: String)] {
            let site = finding.site.map { "\($0.file):\($0.line), in \($0.function): \($0.code.beginning(120))" }
            let more = operations.count > 3 ? ", and \(operations.count - 3) more" : ""
            let pair = finding.operation.earlier.map {
                " (calls \($0.number) and \(finding.operation.number) of its test)"
            }
            let facts: [(String, String?)] = [
                ("in", operations.prefix(3).joined(separator: ", ") + more + (pair ?? "")), ("at", site),
                ("found", finding.detail),
                ("repair", finding.repair), ("replay", finding.replay),
            ]
            return facts.compactMap { label, text in text.map { (label, $0) } }
        }

        func lines(withStory: Bool) -> [String] {
            let facts = facts.map { "   " + $0 + String(repeating: " ", count: 8 - $0.count) + $1 }
            return facts + (withStory ? [""] + RaceStory.columns(finding.story) : [])
        }
    }

    /// The terminal shows the stories of so many findings. The page and JUnit have all.
    private static let mostStories: Int = 3

    let races: [Race]
    /// The number of the pairs of calls that do not fit together without what their test does between them.
    let unpaired: Int
    let known: KnownFindings
    let groups: [Group]
    /// The known findings whose calls were raced again without them.
    let gone: [KnownFindings.Entry]
    /// Whether this run's findings become the baseline.
    let accepts: Bool
    let conclusion: Conclusion
    let seconds: Double

    init(
        _ races: [Race], known: KnownFindings, passedTests: Set<String>, accepts: Bool, acceptsPartial: Bool,
        seconds: Double
    ) {
        unpaired = races.count { $0.result.doubt == OperationSearch.unpairedDoubt }
        let races = races.filter { $0.result.doubt != OperationSearch.unpairedDoubt }
        self.races = races
        self.known = known
        self.accepts = accepts
        self.seconds = seconds
        let causes = Dictionary(grouping: races.flatMap(\.result.findings), by: \.cause.identity)
        let groups = causes.values.compactMap { findings -> Group? in
            let operations = Set(findings.map(\.operation.name))
            let isKnown = findings.allSatisfy { known.has($0) || known.hasLeftOut($0.operation) }
            let clearest = findings.min { one, other in
                one.cause == other.cause ? one.story.count < other.story.count : one.cause.isWorse(than: other.cause)
            }
            return clearest.map { Group(finding: $0, operations: operations.sorted(), isNew: !isKnown) }
        }
        self.groups = groups.sorted { $0.finding.cause.isWorse(than: $1.finding.cause) }
        gone = known.findings.filter { entry in
            let isInDoubt = races.contains { race in
                race.operation.test == entry.test && race.operation.name == entry.operation && race.result.doubt != nil
            }
            return !causes.values.joined().contains(where: entry.appears) && passedTests.contains(entry.test)
                && !isInDoubt
        }
        let late = races.filter { !$0.isDecided && $0.isLate && !$0.isSimilar }
        let decided = races.count(where: \.isDecided)
        // Whoever has accepted a baseline for which the time did not last has accepted a partial test.
        var checklist = Checklist(acceptsPartial: acceptsPartial || accepts || known.unraced != nil)
        checklist.add(tested: decided, untested: late.map { "\($0.operation.name) in \($0.operation.test)" })
        // A suite in which nothing could be raced has shown nothing.
        let isRight = accepts || !groups.contains(where: \.isNew)
        conclusion = Conclusion(decided == 0 ? .unknown : isRight ? .valid : .invalid, checklist)
    }

    var decidedCount: Int { conclusion.checklist.tested }

    var isJob: Bool { races.first?.operation.kind == .job }

    var hasPassed: Bool { conclusion.verdict == .valid }

    /// The baseline after this run. It keeps what this run has not looked at, so a part of the suite can update it.
    var baseline: KnownFindings {
        let findings = races.flatMap(\.result.findings)
        // An entry of 0.7.0 makes way for the exact ones.
        var baseline = KnownFindings(
            findings: known.findings.filter { entry in
                !gone.contains(entry) && (entry.damage != nil || !findings.contains(where: entry.appears))
            })
        for group in groups where !baseline.has(group.finding) { baseline.findings.append(.init(group.finding)) }
        func unraced(_ before: [String]?, isSimilar: Bool, _ name: (SuiteOperation) -> String) -> [String]? {
            let late = races.filter { $0.isLate && $0.isSimilar == isSimilar }.map(\.operation).map(name)
            let names = Set(before ?? []).subtracting(races.map(\.operation).map(name)).union(late)
            return names.isEmpty ? nil : names.sorted()
        }
        baseline.unraced = unraced(known.unraced, isSimilar: false, \.name)
        baseline.unracedTests = unraced(known.unracedTests, isSimilar: true, \.test)
        return baseline
    }

    var headline: String {
        isJob ? sentence(about: races[0]) : conclusion.headline(sentence, option: "--races-accept-partial")
    }

    private func sentence(about job: Race) -> String {
        let name = job.operation.name
        if conclusion.verdict == .unknown {
            return "No verdict on \(name): \(job.result.doubt ?? "it was not tested")."
        }
        let extent = "in \(job.result.runs.counted("disturbed run")) and \(Int(seconds.rounded())) s."
        return groups.isEmpty
            ? "\(name) is safe to repeat with this example: it has ended as one call does, \(extent)"
            : "\(name) is not safe to repeat: \(groups.count.counted("finding")), \(extent)"
    }

    private var sentence: String {
        guard !races.isEmpty else {
            return "No verdict: no test has called a request or a task that writes. See "
                + "docs/reference/races.md for the calls that are seen."
        }
        let operations = Set(races.map(\.operation.name)).count.counted("operation")
        let extent =
            "\(decidedCount) of \(races.count.counted("race")) of \(operations) got a verdict, in "
            + "\(races.map(\.result.runs).reduce(0, +).counted("interleaving")) and \(Int(seconds.rounded())) s."
        guard conclusion.verdict != .unknown else { return "No verdict: \(extent)" }
        let new = groups.count(where: \.isNew)
        let old = groups.count > new ? ", and \(groups.count - new) known" : ""
        return "\(new == 0 ? "No new finding" : new.counted("new finding"))\(old). \(extent)"
    }

    /// The reasons why races have not come to their end, the most frequent first.
    var doubts: [(reason: String, operations: [String], count: Int)] {
        let races = Dictionary(grouping: races.filter { $0.result.doubt != nil }) { $0.result.doubt ?? "" }
        return races.sorted { ($1.value.count, $0.key) < ($0.value.count, $1.key) }.map { reason, races in
            (reason, Set(races.map(\.operation.name)).sorted(), races.count)
        }
    }

    /// Lists of sentences under their headings, for all that is no finding.
    var remarks: [(heading: String, lines: [String])] {
        let blindSpots = Set(races.flatMap(\.result.blindSpots)).sorted()
        let remarks: [(heading: String, lines: [String])] = [
            ("Gone since the baseline", gone.map { "\($0.cause.title), in \($0.function)" }),
            (
                "Not raced to the end",
                isJob && groups.isEmpty
                    ? []
                    : doubts.map { reason, operations, count in
                        "\(count.counted("race")): \(reason). (\(operations.joined(separator: ", ").beginning(200)))"
                    }
                        + (unpaired == 0
                            ? [] : ["\(unpaired.counted("pair")) of calls: \(OperationSearch.unpairedDoubt)."])
            ),
            (
                "Not compared in full, because they differ between equal runs",
                blindSpots.isEmpty ? [] : [blindSpots.joined(separator: ", ")]
            ),
        ]
        return remarks.filter { !$0.lines.isEmpty }
    }

    var text: String {
        var lines: [String] = []
        for (place, group) in groups.filter(\.isNew).enumerated() {
            lines += ["\(place + 1). \(group.finding.cause.title)"]
            lines += group.lines(withStory: place < Self.mostStories) + [""]
        }
        let old = groups.filter { !$0.isNew }.map { "\($0.finding.cause.title), in \($0.finding.cause.function)" }
        for (heading, items) in [(heading: "Known", lines: old)] + remarks where !items.isEmpty {
            lines += ["\(heading):"] + items.map { "  - \($0.beginning(600))" } + [""]
        }
        if isJob, !groups.isEmpty { lines.append("If a difference does no harm, name it with --ignore.") }
        lines.append(headline)
        if accepts {
            if hasPassed { lines.append("The baseline now has \(baseline.findings.count.counted("finding")).") }
        } else if !isJob, groups.contains(where: \.isNew) || !gone.isEmpty {
            lines.append("To make this the baseline, add --races-accept. --races-html FILE writes all stories.")
        }
        return lines.joined(separator: "\n").visible
    }
}
