import Testing

@testable import HoldfastGateway

@Suite struct FailureGroupTests {
    @Test func numbersDoNotDivideAReason() {
        #expect(FailureGroup.key(of: "KeyError: 'order 17'") == FailureGroup.key(of: "KeyError: 'order 8'"))
        #expect(FailureGroup.key(of: "no row 0a1b-22 in t") == FailureGroup.key(of: "no row 9f-1 in t"))
        #expect(FailureGroup.key(of: "timeout") != FailureGroup.key(of: "refused"))
    }

    /// A form with an empty key would requeue all failed jobs, and one with a changed key none.
    @Test(arguments: ["", "\u{1B}[31mError"]) func aKeySurvivesItsForm(_ reason: String) {
        let key = FailureGroup.key(of: reason)
        #expect(!key.isEmpty && ("\(key)" as Markup).html == key)
    }
}
