import HoldfastAgents
import Testing

@testable import HoldfastGateway

@Suite struct FormTests {
    @Test func fieldsAreDecoded() throws {
        let form = try Form(encoded: "reason=too+much%21%0D%0A%C3%A4&empty=&a%3Db=1")
        #expect(form["reason"] == "too much!\nä" && form["empty"] == "" && form["a=b"] == "1" && form["none"] == "")
        #expect(throws: Refusal.self) { try Form(encoded: "a=%FF") }
    }

    @Test func onlyChangedArgumentsReplaceTheCalls() throws {
        let original = "original=%7B%22cents%22%3A5%7D"
        let same = try Form(encoded: "decision=approve&\(original)&arguments=%7B+%22cents%22%3A+5+%7D")
        #expect(try same.verdict == .approve(arguments: nil))
        let other = try Form(encoded: "decision=approve&\(original)&arguments=%7B%22cents%22%3A4%7D")
        #expect(try other.verdict == .approve(arguments: ["cents": 4]))
        let broken = try Form(encoded: "decision=approve&\(original)&arguments=%7B")
        #expect(throws: Refusal.self) { try broken.verdict }
        #expect(try Form(encoded: "decision=deny&reason=no").verdict == .deny(reason: "no"))
        #expect(throws: Refusal.self) { try Form(encoded: "").verdict }
    }
}
