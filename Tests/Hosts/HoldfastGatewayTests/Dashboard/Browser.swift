import HoldfastAgents
import HoldfastHTTP
import HoldfastProcess
import RedisFixture
import TestWorld
import Testing

/// Chromium, steered over WebDriver.
struct Browser: Sendable {
    typealias Point = (x: JSONValue, y: JSONValue)

    static let isInstalled = Installed.has("/usr/bin/chromium", "/usr/bin/chromedriver")

    private let session: GatewayClient

    static func with(_ http: HTTPClient, _ body: (Browser) async throws -> Void) async throws {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        let port = try freePort()
        let command = Command("/usr/bin/env", ["TMPDIR=\(directory.path)", "/usr/bin/chromedriver", "--port=\(port)"])
        try await Installed.running(command) {
            let driver = GatewayClient(url: "http://127.0.0.1:\(port)", http: http)
            try await eventually { (try? await driver.get("/status")) != nil }
            let arguments: JSONValue = [
                "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--window-size=1280,1100",
                "--disable-background-networking", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            ]
            let options: JSONValue = ["goog:chromeOptions": ["binary": "/usr/bin/chromium", "args": arguments]]
            let begun = try await driver.post("/session", ["capabilities": ["alwaysMatch": options]])
            let id = try #require(begun.json["value"]?["sessionId"]?.string, "\(begun.text)")
            let session = GatewayClient(url: "\(driver.url)/session/\(id)", http: http)
            try await body(Browser(session: session))
            _ = try await session.send(.delete, "")
        }
    }

    /// Follows the link that a gateway prints.
    func signIn(at client: GatewayClient) async throws {
        try await open("\(client.url)/sign-in?token=\(GatewayClient.ownToken)")
    }

    func open(_ url: String) async throws { _ = try await session.post("/url", ["url": .string(url)]) }

    /// The value of an expression in JavaScript.
    func value(_ expression: String) async throws -> JSONValue {
        let answer = try await session.post("/execute/sync", ["script": .string("return \(expression)"), "args": []])
        try #require(answer.status == 200, "\(answer.text)")
        return answer.json["value"] ?? .null
    }

    func wait(forText text: String, in selector: String) async throws {
        let expression = "document.querySelector('\(selector)')?.textContent ?? ''"
        try await eventually { try await value(expression).string?.contains(text) == true }
    }

    /// A point within the first element that matches.
    func point(_ selector: String) async throws -> Point {
        let box = try await value("document.querySelector('\(selector)').getBoundingClientRect()")
        return (box["x"] ?? 0, box["y"] ?? 0)
    }

    /// Moves the mouse a little beyond an element's corner, and clicks there so many times.
    func mouse(at point: Point, clicks: ClosedRange<Int64>? = nil) async throws {
        let place = try await value("[\(point.x.text) + 12, \(point.y.text) + 8]")
        var events: [(String, Int64)] = [("mouseMoved", 0)]
        for count in clicks.map(Array.init) ?? [] { events += [("mousePressed", count), ("mouseReleased", count)] }
        for (type, count) in events {
            let event: JSONValue = [
                "type": .string(type), "x": place[0] ?? 0, "y": place[1] ?? 0, "button": count > 0 ? "left" : "none",
                "clickCount": .integer(count),
            ]
            _ = try await session.post("/goog/cdp/execute", ["cmd": "Input.dispatchMouseEvent", "params": event])
        }
    }
}
