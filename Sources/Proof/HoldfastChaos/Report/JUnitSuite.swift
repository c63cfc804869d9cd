package import HoldfastHistory

/// A suite of the XML that CI servers read. Each kind of report describes its results with it.
package struct JUnitSuite {
    package enum Outcome: String {
        case passed, skipped, failure, error

        package init(_ verdict: Verdict) {
            self = verdict == .valid ? .passed : verdict == .invalid ? .failure : .error
        }
    }

    package struct Case {
        let name: String
        let group: String
        let outcome: Outcome
        let kind: String?
        let message: String?
        let details: String
        let seconds: Double?

        /// - Parameters:
        ///   - group: CI servers show it as the test's class.
        ///   - kind: The kind of a failure or an error.
        ///   - details: The text of a failure or an error, or the output of a test that has passed.
        package init(
            _ name: String, in group: String, _ outcome: Outcome = .passed, kind: String? = nil, message: String? = nil,
            details: String = "", seconds: Double? = nil
        ) {
            self.name = name
            self.group = group
            self.outcome = outcome
            self.kind = kind
            self.message = message
            self.details = details
            self.seconds = seconds
        }

        /// An error if cases are untested, or a skipped test if the user accepts that. Empty after a whole test.
        package static func of(_ conclusion: Conclusion, in group: String) -> [Case] {
            let checklist = conclusion.checklist
            guard let rest = checklist.rest else { return [] }
            return [
                Case(
                    "the test is complete", in: group, checklist.verdict == .valid ? .skipped : .error,
                    message: "Tested: \(checklist.share). Not tested: \(rest).",
                    details: checklist.untested.joined(separator: "\n"))
            ]
        }

        fileprivate var lines: [String] {
            let head: String = "    <" + tag("testcase", ["classname": group, "name": name, "time": seconds])
            if outcome == .passed, details.isEmpty { return [head + "/>"] }
            let inner: String =
                outcome == .passed
                ? element("system-out", [:], details)
                : element(outcome.rawValue, ["type": kind, "message": message], details)
            return [head + ">", "      " + inner, "    </testcase>"]
        }
    }

    private let name: String
    private let cases: [Case]
    private let notes: [String]
    private let seconds: Double?

    package init(_ name: String, _ cases: [Case], notes: [String] = [], seconds: Double? = nil) {
        self.name = name
        self.cases = cases
        self.notes = notes
        self.seconds = seconds
    }

    /// The text of a file with these suites.
    package static func document(_ suites: [JUnitSuite]) -> String {
        let head: [String] = [#"<?xml version="1.0" encoding="UTF-8"?>"#, "<testsuites>"]
        return (head + suites.flatMap(\.lines) + ["</testsuites>", ""]).joined(separator: "\n")
    }

    private var lines: [String] {
        let failures: Int = cases.count { $0.outcome == .failure }
        let errors: Int = cases.count { $0.outcome == .error }
        let head: String = tag(
            "testsuite", ["name": name, "tests": cases.count, "failures": failures, "errors": errors, "time": seconds])
        let output: [String] = notes.isEmpty ? [] : ["    " + element("system-out", [:], notes.joined(separator: "\n"))]
        return ["  <\(head)>"] + cases.flatMap(\.lines) + output + ["  </testsuite>"]
    }
}

/// Those without a value are left out.
private typealias Attributes = KeyValuePairs<String, (any CustomStringConvertible)?>

private func tag(_ name: String, _ attributes: Attributes) -> String {
    name + attributes.compactMap { name, value in value.map { " \(name)=\"\(HTML.escape("\($0)"))\"" } }.joined()
}

private func element(_ name: String, _ attributes: Attributes, _ text: String) -> String {
    "<" + tag(name, attributes) + (text.isEmpty ? "/>" : ">\(HTML.escape(text))</\(name)>")
}
