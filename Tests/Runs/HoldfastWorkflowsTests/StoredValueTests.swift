import Foundation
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
    }
}
