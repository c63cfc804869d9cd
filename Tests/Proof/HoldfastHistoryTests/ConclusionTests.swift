import HoldfastHistory
import Testing

/// A tool passes only if it has tested all that it must, or if the user accepts less.
@Suite struct ConclusionTests {
    private func conclusion(_ findings: Verdict, tested: Int, left: Int, partial: Bool = false) -> Conclusion {
        var checklist = Checklist(acceptsPartial: partial)
        checklist.add(tested: tested, untested: (0..<left).map { "case \($0)" })
        return Conclusion(findings, checklist)
    }

    @Test func anUntestedCaseLeavesNoVerdictAndIsNamed() {
        let open = conclusion(.valid, tested: 2, left: 40)
        #expect(open.verdict == .unknown)
        #expect(
            open.headline("Undecided.")
                == "Undecided. Tested: 2 of 42 cases (4%). Not tested: case 0; case 1; case 2; and 37 more. "
                + "--accept-partial accepts a partial test.")
        #expect(conclusion(.valid, tested: 42, left: 0).headline("Held.") == "Held.")
    }

    @Test func aPartialPassStatesItsShare() {
        let partial = conclusion(.valid, tested: 999, left: 1, partial: true)
        #expect(
            partial.verdict == .valid && partial.headline("Held.") == "Partial test of 999 of 1000 cases (99%). Held.")
    }

    @Test func acceptingAPartialTestHidesNothingElse() {
        #expect(conclusion(.valid, tested: 0, left: 1, partial: true).verdict == .unknown)
        #expect(conclusion(.unknown, tested: 1, left: 1, partial: true).verdict == .unknown)
        #expect(conclusion(.invalid, tested: 1, left: 1, partial: true).verdict == .invalid)
    }

    @Test func oneIncompleteRunLeavesASeriesIncomplete() {
        let series = Conclusion(
            .valid, of: [conclusion(.valid, tested: 3, left: 0), conclusion(.valid, tested: 2, left: 1)])
        #expect(series.verdict == .unknown && series.checklist.share == "5 of 6 cases (83%)")
    }
}
