import HoldfastRuntime
import Testing

@testable import HoldfastRaces

@Suite struct OutcomeComparisonTests {
    private func outcome(_ rows: [String: String?]...) -> Outcome {
        Outcome(rows: rows.map { Outcome.Row(table: "plans", fields: $0, count: 1) })
    }

    @Test(arguments: [
        ("770000001", "770000002", true), ("/orders/770000001", "/orders/770000002", true), ("41", "42", false),
        ("2028-02-29T23:59:58.5+00:00", "2028-03-01T00:00:03+00:00", true),
        ("2027-12-31T23:59:58", "2028-01-01T00:00:03", true),
        ("2027-01-31T12:00:00", "2027-03-02T12:00:00", false),
        ("1800000000.25", "1800000003000", true), ("1800000000", "1800086400", false),
        ("1000000000", "1000000001", false),
        (#"["a", "b"]"#, #"["b", "a"]"#, true), (#"["a", "b"]"#, #"["a", "a", "b"]"#, false),
    ])
    func newIdsCloseTimesAndReorderedListsAreEqual(one: String, other: String, isEqual: Bool) {
        var comparison = OutcomeComparison(now: WallTime(microseconds: 1_800_000_000_000_000))
        let differences = comparison.differences(of: outcome(["end": one]), from: outcome(["end": other]))
        #expect(differences.map(\.columns) == (isEqual ? [] : [["end"]]))
    }

    @Test func aValueWithATokenIsComparedInItsOtherParts() {
        func wallet(_ cents: Int, _ token: String) -> Outcome {
            outcome(["json": #"{"cents": \#(cents), "by": "\#(token)"}"#, "text": "\(cents) by \(token)"])
        }
        var comparison = OutcomeComparison(now: WallTime(microseconds: 0))
        comparison.learn(from: wallet(5, "a1b2c3d4e5"), and: wallet(5, "ffeeddccbb"))
        #expect(comparison.blindSpots.isEmpty && comparison.masks == ["plans.json->by", "plans.text"])
        #expect(comparison.differences(of: wallet(5, "0123456789"), from: wallet(5, "a1b2c3d4e5")).isEmpty)
        let differences = comparison.differences(of: wallet(10, "0123456789"), from: wallet(5, "a1b2c3d4e5"))
        #expect(differences.flatMap(\.damage) == ["plans.json", "plans.text"])
    }

    @Test func aNoisyColumnHidesNeitherItsNullNorAnotherColumnNorARow() {
        var comparison = OutcomeComparison(now: WallTime(microseconds: 1_800_000_000_000_000))
        let serial = outcome(["token": "x", "days": "30"])
        comparison.learn(from: serial, and: outcome(["token": "y", "days": "30"]))
        #expect(comparison.blindSpots == ["plans.token"])
        func differences(_ run: Outcome) -> [String] {
            comparison.differences(of: run, from: serial).map { "\($0.extraRows) \($0.columns.joined(separator: " "))" }
        }
        #expect(differences(outcome(["token": "z", "days": "30"])) == [])
        #expect(differences(outcome(["token": nil, "days": "30"])) == ["0 token"])
        #expect(differences(outcome(["token": "z", "days": "60"])) == ["0 days"])
        #expect(differences(outcome(["token": "z", "days": "30"], ["token": "w", "days": "30"])) == ["1 days token"])
    }
}
