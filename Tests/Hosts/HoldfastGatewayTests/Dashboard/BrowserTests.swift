import HoldfastAgents
import HoldfastHTTP
import TestTags
import Testing

/// Nothing moves under a pointer or a focus. One browser serves all scenes, because it is slow to start.
@Suite(.lane(.slow), .timeLimit(.minutes(3)), .enabled(if: Browser.isInstalled, "install chromium and chromium-driver"))
struct BrowserTests {
    @Test func nobodyApprovesWhatTheyHaveNotRead() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.working(try .payer(.always, ["cents": 12000, "to": "\u{5D0} 100 999"])) {
                for id in ["a", "b", "c"] { try await fixture.ask(id) }
                try await fixture.serving { client in
                    try await Browser.with(fixture.http) { browser in
                        try await browser.signIn(at: client)
                        try await Self.doubleClick(browser, client)
                        try await Self.colleagueAnswersFirst(browser, client)
                        try await Self.rowUnderThePointer(browser, client)
                    }
                }
            }
        }
    }

    private static func doubleClick(_ browser: Browser, _ client: GatewayClient) async throws {
        try await browser.open(client.url)
        let order = """
            (() => {
              const text = [...document.querySelectorAll('.arguments bdo')].pop().lastChild;
              const range = new Range();
              const left = (at) => (range.setStart(text, at), range.setEnd(text, at + 1), range.getClientRects()[0].x);
              return left(1) < left(5);
            })()
            """
        #expect(try await browser.value(order) == true, "100 stands before 999, although Hebrew precedes them")
        let button = try await browser.point("button[value=approve]")
        try await browser.mouse(at: button, clicks: 1...1)
        try await browser.wait(forText: "Approved by local", in: ".ask")
        try await browser.wait(forText: "2 calls wait", in: "h1")
        try await browser.mouse(at: button, clicks: 2...2)
        #expect(try await browser.value("document.querySelectorAll('[aria-busy]').length") == 0)
        #expect(try await client.ids("/v1/approvals") == ["b:1:0", "c:1:0"])
    }

    private static func colleagueAnswersFirst(_ browser: Browser, _ client: GatewayClient) async throws {
        try await browser.open(client.url)
        let button = try await browser.point("button[value=approve]")
        let next = try await browser.point(".ask + .ask button[value=approve]")
        try await browser.mouse(at: button)
        _ = try await client.post("/v1/approvals/b:1:0", ["decision": "deny", "reason": "Paid yesterday."])
        try await browser.wait(forText: "1 call waits", in: "h1")
        try await browser.mouse(at: button, clicks: 1...1)
        try await browser.wait(forText: "Denied by local", in: ".ask")
        #expect(try await browser.point(".ask + .ask button[value=approve]") == next)
        #expect(try await client.ids("/v1/approvals") == ["c:1:0"])
    }

    private static func rowUnderThePointer(_ browser: Browser, _ client: GatewayClient) async throws {
        try await browser.open(client.url + "/runs?show=active")
        try await browser.mouse(at: try await browser.point("#run-c a"))
        _ = try await client.post("/v1/runs", ["agent": "other", "input": "New.", "id": "d"])
        try await browser.wait(forText: "Show changes", in: "#live")
        #expect(try await browser.value("document.querySelector('tbody tr').id") == "run-c")
        try await browser.mouse(at: (0, 0))
        try await browser.wait(forText: "New.", in: "tbody tr")
    }
}
