import HoldfastAgents
import HoldfastRuntime
import Testing

@testable import HoldfastGateway

@Suite struct MarkupTests {
    @Test func aValueIsAlwaysText() {
        let value = "<script>alert(\"1\")</script> & 'two'"
        let markup: Markup = "<a title=\"\(value)\">\(value)</a>"
        let text = "&lt;script&gt;alert(&quot;1&quot;)&lt;/script&gt; &amp; &#39;two&#39;"
        #expect(markup.html == "<a title=\"\(text)\">\(text)</a>")
    }

    @Test func nothingIsHidden() {
        // An escape sequence, a change of direction, and a character without width.
        let markup: Markup = "\("pay \u{1B}[2K5\u{202E}001\u{200B} a\nb\tc 👨‍👩‍👧")"
        #expect(markup.html == "pay ⟨U+1B⟩[2K5⟨U+202E⟩001⟨U+200B⟩ a\nb\tc 👨‍👩‍👧")
    }

    @Test func longTextIsCutWithALinkToTheRest() {
        #expect(Markup.cut("<<<<", to: 4, rest: "<a>").html == "&lt;&lt;&lt;&lt;")
        #expect(Markup.cut("<<<<", to: 3, rest: "<a>").html == "&lt;&lt;&lt;… <a>")
    }

    @Test func aPageEscapesItsHeadline() {
        let page = Page(.runs, .busy, "</title><script>", "")
        #expect(!page.markup.html.contains("</title><script>"))
        #expect(page.markup.html.contains("<h1 class=\"busy\">&lt;/title&gt;&lt;script&gt;</h1>"))
    }

    @Test func numbersAndTimesAreShort() {
        #expect([0, 999, 1000, 1_234_567, -1000].map(\.grouped) == ["0", "999", "1,000", "1,234,567", "-1,000"])
        let spans: [Duration] = [
            .milliseconds(340), .milliseconds(2570), .seconds(90), .seconds(600), .seconds(90_000),
        ]
        #expect(spans.map(\.short) == ["340 ms", "2.5 s", "90 s", "10 min", "25 h"])
    }

    @Test func editedArgumentsKeepTheirInvisibleCharacters() throws {
        let arguments: JSONValue = ["to": "a\u{200F}b\u{E0067}"]
        let shown = Markup.editable(json: arguments.pretty).html.replacing("&quot;", with: "\"")
        #expect(try JSONValue(text: shown) == arguments && shown.allSatisfy(\.isASCII))
    }
}
