import Testing

@testable import HoldfastAgentFiles

@Suite struct SpellingTests {
    @Test(
        arguments: [
            ("efect", "effect"), ("comand", "command"), ("Effect", "effect"), ("effetc", "effect"), ("colour", nil),
        ] as [(String, String?)])
    func findsTheWordThatWasMeant(_ word: String, _ meant: String?) {
        #expect(Spelling.nearest(to: word, in: ["command", "effect", "name"]) == meant)
    }
}
