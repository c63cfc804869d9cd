/// The result of one checker for a history.
package struct Judgement: Sendable, Hashable, Codable {
    /// A named number that the checker counted.
    package struct Figure: Sendable, Hashable, Codable {
        package var name: String
        package var value: Int64

        package init(_ name: String, _ value: Int) {
            self.name = name
            self.value = Int64(value)
        }
    }

    /// How many violations are told; all are counted.
    static let toldViolations = 10

    /// The guarantee that was judged.
    package var guarantee: String
    package var verdict: Verdict = .valid
    package var figures: [Figure] = []
    /// At most ten violations, those with the shortest time spans first.
    package var violations: [Violation] = []
    /// The number of all violations, including those that are not listed.
    package var violationCount = 0
    /// The reason why the verdict is unknown.
    package var doubt: String?

    package init(_ guarantee: String) { self.guarantee = guarantee }

    mutating func count(_ name: String, _ value: Int) { figures.append(Figure(name, value)) }

    package mutating func accuse(_ violation: Violation) {
        verdict = .invalid
        violationCount += 1
        let place = violations.firstIndex { $0.length > violation.length } ?? violations.count
        violations.insert(violation, at: place)
        if violations.count > Self.toldViolations { violations.removeLast() }
    }

    package mutating func doubt(_ reason: String) {
        verdict = verdict.and(.unknown)
        doubt = doubt ?? reason
    }

    /// The figures that are not zero, for people.
    package var counted: String {
        figures.filter { $0.value != 0 }.map { "\($0.value) \($0.name)" }.joined(separator: ", ")
    }

    /// The number that was counted under a name.
    package func figure(_ name: String) -> Int64? { figures.first { $0.name == name }?.value }
}
