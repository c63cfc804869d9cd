import Foundation

/// The baseline file: the findings that a team has seen, and that therefore do not fail its CI.
///
/// An entry lists its damage: the columns, tables, effects and errors that go wrong. A finding is known only if each
/// part of its damage is in some entry with the same fault. So an accepted race on a counter hides none on a balance.
///
/// A finding is gone if its test has passed, and no race has shown it or left it in doubt. The entry of a deleted test
/// therefore stays until the user removes it.
struct KnownFindings: Sendable, Codable {
    struct Entry: Sendable, Hashable, Codable {
        let harm: Harm
        let subject: String
        let function: String
        let fault: Cause.Fault?
        /// See ``Cause/damage``. Nil in a baseline of 0.7.0.
        let damage: [String]?
        /// The call that has shown it.
        let operation: String
        let test: String

        init(_ finding: SuiteFinding) {
            harm = finding.cause.harm
            subject = finding.cause.subject
            function = finding.cause.function
            fault = finding.cause.fault
            damage = finding.cause.damage.sorted()
            operation = finding.operation.name
            test = finding.operation.test
        }

        var cause: Cause {
            Cause(harm: harm, subject: subject, function: function, fault: fault, damage: Set(damage ?? []))
        }

        /// Whether the finding has at least a part of this damage. 0.7.0 knew a finding by its subject and function.
        func appears(in finding: SuiteFinding) -> Bool {
            let found = finding.cause
            guard fault == found.fault else { return false }
            if let damage { return !found.damage.isDisjoint(with: damage) }
            return (harm == found.harm || harm.concernsData && found.harm.concernsData) && subject == found.subject
                && (function == finding.site?.innermost ?? found.function || operation == finding.operation.name)
        }
    }

    var findings: [Entry] = []
    /// The operations for which the time budget did not last. A quicker machine must not make their findings new.
    var unraced: [String]?
    /// The same for the tests whose similar calls were left out.
    var unracedTests: [String]?

    /// Whether the baseline has all that goes wrong in the finding.
    func has(_ finding: SuiteFinding) -> Bool {
        let entries = findings.filter { $0.appears(in: finding) }
        return entries.contains { $0.damage == nil }
            || finding.cause.damage.isSubset(of: entries.flatMap { $0.damage ?? [] })
    }

    func hasLeftOut(_ operation: SuiteOperation) -> Bool {
        unraced?.contains(operation.name) == true || unracedTests?.contains(operation.test) == true
    }

    /// A file that does not exist has no findings.
    static func read(from path: String) throws(RaceError) -> KnownFindings {
        guard FileManager.default.fileExists(atPath: path) else { return KnownFindings() }
        let problem: String
        do {
            return try JSONDecoder().decode(KnownFindings.self, from: try Data(contentsOf: URL(fileURLWithPath: path)))
        } catch DecodingError.keyNotFound(let key, _) {
            problem = "the field '\(key.stringValue)' is missing"
        } catch DecodingError.dataCorrupted(let place), DecodingError.typeMismatch(_, let place),
            DecodingError.valueNotFound(_, let place)
        {
            let field = place.codingPath.map { $0.intValue.map { "\($0 + 1)" } ?? $0.stringValue }
            problem = field.isEmpty ? "it is no JSON object" : "the value at \(field.joined(separator: "/")) is wrong"
        } catch { problem = error.localizedDescription }
        throw RaceError("cannot read the baseline \(path): \(problem). Correct it, or delete it and use --races-accept")
    }

    /// The order of the fields and entries is fixed, so that a review shows only what has changed.
    func text() throws -> String {
        var sorted = self
        sorted.findings.sort { $0.cause.isWorse(than: $1.cause) }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(sorted), as: UTF8.self) + "\n"
    }
}
