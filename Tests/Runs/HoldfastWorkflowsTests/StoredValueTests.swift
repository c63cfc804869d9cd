import Foundation
import HoldfastAgents
import Testing

@testable import HoldfastWorkflows

@Suite struct StoredValueTests {
    private enum Plan: String, Codable { case gold, first = "1" }

    @Test func inputsAndResultsComeBackAsTheyWere() throws {
        func check<Value: Codable & Equatable>(_ value: Value) throws {
            #expect(try Stored.input(try Stored.text(value), as: Value.self) == value)
        }
        try check(UUID())
        try check(Plan.gold)
        try check(Plan.first)
        try check(String?.none)
        try check(String?.some("a"))
        try check("null")
        try check(Decimal(1) / 3)
        try check(UInt64.max)
        try check(Sample(amount: Decimal(1) / 3, large: .max, huge: .min))
        try check(Set(1...50))
        try check([Plan.gold: 1, .first: 2])
    }

    private struct Sample: Codable, Equatable {
        enum Shape: Codable, Equatable {
            case dot
            case line(Int, name: String?)
        }

        var amount = Decimal(string: "19.99")
        var large: UInt64 = 7
        var huge: Int128 = 8
        var date = Date(timeIntervalSinceReferenceDate: 821_692_800.123_456_7)
        var data = Data([0, 255])
        var url = URL(filePath: "/tmp/a b")
        var numbers: [Double?] = [0.1, 1, 1e300, 1.234_567_890_123_456_8e18, nil]
        var float: Float = 0.1
        var shapes: [Int: Shape] = [1: .dot, 2: .line(3, name: nil)]
        var span = Duration.milliseconds(1500)
        var json: [JSONValue] = [.null, ["a": true]]
        var nothing = NoResult()
    }

    @Test func ordinaryValuesKeepTheirReleasedForm() throws {
        let released = try JSONValue(encoding: Sample())
        #expect(try JSONValue(recording: Sample()) == released)
        #expect(try released.restored() == Sample())
    }

    @Test func collectionsHaveOneOrder() throws {
        #expect(try JSONValue(recording: ["a": Set(1...9)]).text == #"{"a":[1,2,3,4,5,6,7,8,9]}"#)
        #expect(try JSONValue(recording: [Plan.gold: 1, .first: 2]).text == #"["1",2,"gold",1]"#)
    }

    @Test func pythonsSpellingsAreReadOrRefused() throws {
        let date: Date = try JSONValue.string("2027-01-15T13:30:00.250000+05:30").restored()
        #expect(date == Date(timeIntervalSince1970: 1_800_000_000.25))
        #expect(try JSONValue.string("1.50E+3").restored() == Decimal(1500))
        #expect(try Stored.input("[18446744073709551615]", as: [UInt64].self) == [.max])
        for text in ["2027-01-15T08:00:00.25", "2027-02-29T08:00:00Z", "2027-01-15T08:00:00+", ""] {
            #expect(throws: DecodingError.self) { try JSONValue.string(text).restored(as: Date.self) }
        }
        for text in ["12 apples", "NaN", "0." + String(repeating: "1", count: 60)] {
            #expect(throws: DecodingError.self) { try JSONValue.string(text).restored(as: Decimal.self) }
        }
        #expect(throws: EncodingError.self) { try JSONValue(recording: Double.nan) }
    }
}
