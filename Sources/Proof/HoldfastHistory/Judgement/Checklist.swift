/// The cases that a tool must test before it may pass, and those of them for which it has no evidence.
package struct Checklist: Sendable, Hashable, Codable {
    /// The number of the cases that were tested.
    package private(set) var tested: Int = 0
    /// The number of the other cases, and their names in words that can follow "Not tested:".
    package private(set) var missing: Int = 0
    package private(set) var untested: [String] = []
    /// Whether the user accepts a pass that leaves cases untested.
    package private(set) var acceptsPartial: Bool

    package init(acceptsPartial: Bool = false) { self.acceptsPartial = acceptsPartial }

    package mutating func add(tested count: Int = 0, untested cases: [String] = []) {
        tested += count
        missing += cases.count
        untested += cases
    }

    /// Adds cases that are all alike, and so have one name.
    package mutating func add(tested count: Int, missing others: Int, as name: String) {
        tested += count
        missing += others
        if others > 0 { untested.append(name) }
    }

    /// A test of nothing is no partial test.
    package var verdict: Verdict { untested.isEmpty || acceptsPartial && tested > 0 ? .valid : .unknown }

    /// Such as "2 of 42 cases (4%)". It is rounded down, so only a whole test has 100%.
    package var share: String {
        let total = tested + missing
        return "\(tested) of \(total) cases (\(tested * 100 / max(1, total))%)"
    }

    /// Names the first untested cases; nil if there is none.
    package var rest: String? {
        if untested.isEmpty { return nil }
        let more = untested.count > 3 ? "; and \(untested.count - 3) more" : ""
        return untested.prefix(3).joined(separator: "; ") + more
    }

    /// The list as a row in a table of verdicts.
    package func judgement(_ name: String) -> Judgement {
        var judgement = Judgement(name)
        judgement.count("tested", tested)
        judgement.count("not tested", missing)
        if verdict == .unknown, let rest { judgement.doubt("not tested: \(rest)") }
        return judgement
    }
}
