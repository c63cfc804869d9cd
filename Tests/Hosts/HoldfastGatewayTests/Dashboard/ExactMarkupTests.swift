import HoldfastAgents
import Testing

@testable import HoldfastGateway

@Suite struct ExactMarkupTests {
    @Test func nothingIsCut() {
        let payments = Array(repeating: JSONValue.string(String(repeating: "x", count: 700)), count: 500)
        let html = Markup.exact(["payments": .array(payments + [["cents": 9_900_000]])]).html
        #expect(html.count { $0 == "x" } == 350_000 && html.contains("9900000 <small>(9,900,000)"))
    }

    @Test(arguments: ["200B", "200D", "202E", "3164", "FE0F", "A0", "336", "2800", "E0031"])
    func invisibleCharactersShowTheirNumbers(_ number: String) throws {
        let scalar = try #require(UInt32(number, radix: 16).flatMap(Unicode.Scalar.init))
        #expect(Markup.exact(text: "1\(scalar)2").html == "<bdo dir=\"ltr\">1<mark>⟨U+\(number)⟩</mark>2</bdo>")
    }

    @Test func onlyWordsAreTurned() {
        #expect(Markup.exact(text: "אב גד1<é").html == "<bdo dir=\"ltr\"><bdi>אב גד</bdi>1&lt;é</bdo>")
    }
}
