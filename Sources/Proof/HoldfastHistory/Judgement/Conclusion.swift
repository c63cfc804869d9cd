/// The result of a tool. Its last line, its exit status, JUnit and the colour of its page all come from this value.
package struct Conclusion: Sendable, Hashable {
    package let verdict: Verdict
    package let checklist: Checklist

    /// - Parameter findings: The verdict on what was tested.
    package init(_ findings: Verdict, _ checklist: Checklist? = nil) {
        self.checklist = checklist ?? Checklist()
        verdict = findings.and(self.checklist.verdict)
    }

    /// Of several tests together.
    package init(_ findings: Verdict, of parts: [Conclusion]) {
        let incomplete = parts.map(\.checklist).filter { !$0.untested.isEmpty }
        var checklist = Checklist(acceptsPartial: incomplete.allSatisfy { $0.verdict == .valid })
        for part in parts { checklist.add(tested: part.checklist.tested, untested: part.checklist.untested) }
        self.init(findings.and(parts.map(\.verdict).combined), checklist)
    }

    /// Adds to a tool's sentence about ``verdict`` how much was tested, unless that is all or a violation was found.
    /// - Parameter option: The option with which the user accepts a partial test.
    package func headline(_ sentence: String, option: String = "--accept-partial") -> String {
        guard verdict != .invalid, let rest = checklist.rest else { return sentence }
        if verdict == .valid { return "Partial test of \(checklist.share). \(sentence)" }
        let advice = checklist.acceptsPartial || checklist.tested == 0 ? "" : " \(option) accepts a partial test."
        return "\(sentence) Tested: \(checklist.share). Not tested: \(rest).\(advice)"
    }
}
