import HoldfastHistory
import Testing

@Suite struct SerializabilityCheckTests {
    private static let none = RecordChange.initial

    /// The changes take effect in this order.
    private func judge(_ changes: (id: String, reads: [String: String], writes: Set<String>)...) throws -> Judgement {
        let history = try Script.history { script in
            for (place, change) in changes.enumerated() {
                let value = RecordChange(id: change.id, reads: change.reads, writes: change.writes).value
                script.witness("change", value, at: Int64(place + 1))
            }
        }
        return SerializabilityCheck.judge(history)
    }

    /// Lost updates, write skews, and stale reads without a cycle.
    private func harm(_ judgement: Judgement) -> [Int64?] {
        ["updates lost", "write skews", "stale reads without a cycle"].map(judgement.figure)
    }

    @Test func changesThatRestOnTheNewestVersionsAreValid() throws {
        let judgement = try judge(
            ("a", ["x": Self.none, "y": Self.none], ["x"]), ("b", ["x": "a", "y": Self.none], ["x", "y"]),
            ("c", ["x": "b", "z": Self.none], ["z"]))
        #expect(judgement.verdict == .valid && judgement.figure("dependencies") == 2)
    }

    @Test func aWriteWithoutAReadIsValid() throws {
        #expect(try judge(("a", ["x": Self.none], ["x"]), ("b", [:], ["x"])).verdict == .valid)
    }

    @Test func twoWritesFromOneReadLoseAnUpdate() throws {
        let judgement = try judge(("a", [:], ["x"]), ("b", ["x": "a"], ["x"]), ("c", ["x": "a"], ["x"]))
        #expect(judgement.verdict == .invalid && harm(judgement) == [1, 0, 0])
        #expect(
            judgement.violations.map(\.sentence) == [
                "lost update: c rests on a read of x from before the write of b, and overwrote it"
            ])
    }

    @Test func twoChangesThatWriteWhatTheOtherReadAreSkewed() throws {
        let both = ["x": Self.none, "y": Self.none]
        let judgement = try judge(("a", both, ["x"]), ("b", both, ["y"]))
        #expect(judgement.verdict == .invalid && harm(judgement) == [0, 1, 0])
    }

    /// From a to b by a read, from b to c by an overwrite, and back by c's stale read.
    @Test func aLongerCycleIsShownWithoutBystanders() throws {
        let judgement = try judge(
            ("a", [:], ["x"]), ("bystander", ["x": "a"], ["w"]), ("b", ["x": "a"], ["y"]),
            ("c", ["x": Self.none], ["y"]))
        #expect(harm(judgement) == [0, 1, 0])
        #expect(judgement.violations.first?.events == [1, 3, 4])
    }

    @Test func aCycleMayHaveSeveralStaleReads() throws {
        let judgement = try judge(
            ("a", ["z": Self.none], ["x"]), ("b", ["x": Self.none], ["y"]), ("c", ["y": Self.none], ["z"]))
        #expect(harm(judgement) == [0, 2, 0])
    }

    @Test func aStaleReadWithoutACycleIsFound() throws {
        let judgement = try judge(("a", [:], ["x"]), ("b", ["x": Self.none], ["y"]))
        #expect(judgement.verdict == .invalid && harm(judgement) == [0, 0, 1])
    }

    @Test(arguments: ["nobody", "b", "c"]) func aVersionThatWasNotWrittenBeforeIsFound(_ version: String) throws {
        let judgement = try judge(("a", [:], ["x"]), ("b", ["x": version], ["x"]), ("c", [:], ["x"]))
        #expect(judgement.violations.map(\.sentence) == ["b rests on a version of x that nobody had written"])
    }

    @Test func changesThatNeverMeetShowNothing() throws {
        #expect(try judge().verdict == .unknown)
        #expect(try judge(("a", ["x": Self.none], ["x"]), ("b", ["y": Self.none], ["y"])).verdict == .unknown)
    }
}
