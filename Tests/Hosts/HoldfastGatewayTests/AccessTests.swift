import Foundation
import HTTPTypes
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastGateway

@Suite struct AccessTests {
    @Test func aLineKeepsATokensLimits() throws {
        let limits = TokenLimits([.agent: ["a b", "é=%"], .lock: ["shop/*"]], ownRuns: true)
        let token = try AccessToken.create("app", [.run], limits: limits).token
        #expect(token.line.hasSuffix(" lock=shop/* own-runs"))
        let proxy = try AccessToken.create("nginx", [.read], limits: TokenLimits(), isProxy: true).token
        for token in [token, proxy, try .person("ann", [.approve], limits: limits)] {
            #expect(try AccessToken(line: token.line) == token)
        }
        #expect(throws: GatewayError.self) { try AccessToken(line: token.line + " agnet=clerk") }
    }

    @Test func aLineKeepsATokensContext() throws {
        let limits = TokenLimits(context: ["customer": "é =%/*", "team": "7"])
        let token = try AccessToken.create("app", [.run], limits: limits).token
        // Earlier releases refuse a file with a word that they do not know, and so never take it for no limit.
        #expect(token.line.hasSuffix(" context=customer=%C3%A9%20%3D%25%2F%2A context=team=7"))
        #expect(TokenLimits.Kind(rawValue: "context") == nil)
        #expect(try AccessToken(line: token.line) == token)
        for word in ["context=", "context=shop", "context=shop=", "context=team=8", "context=Shop=1", "context=a=%"] {
            #expect(throws: GatewayError.self, "\(word)") { try AccessToken(line: "\(token.line) \(word)") }
        }
    }

    @Test func onlyPagesOfTheGatewayItselfMayChangeThings() {
        #expect(OriginRule.allows(nil, authority: "gw:1"))
        #expect(OriginRule.allows("http://GW:1", authority: "gw:1"))
        #expect(OriginRule.allows("https://gw", authority: "gw"))
        for origin in ["null", "", "http://evil", "http://gw:2", "http://gw:1.evil", "http://evil/gw:1", "ftp://gw:1"] {
            #expect(!OriginRule.allows(origin, authority: "gw:1"), "\(origin)")
        }
    }

    @Test func aTokenFileHasNoSecrets() async throws {
        let (secret, token) = try AccessToken.create("ann", [.read, .approve])
        #expect(!token.line.contains(secret))
        try await withTemporaryDirectory { directory in
            let path = "\(directory)/tokens"
            try "# people\n\n\(token.line)\n".write(toFile: path, atomically: true, encoding: .utf8)
            let tokens = try AccessTokens(file: path)
            #expect(tokens.token(for: secret) == token)
            #expect(tokens.token(for: secret + "0") == nil && tokens.token(for: "") == nil)
            try "ann read \(secret)\n".write(toFile: path, atomically: true, encoding: .utf8)
            let error = #expect(throws: GatewayError.self) { try tokens.reload() }
            #expect(error?.description.contains(secret) == false, "the secret is repeated")
            #expect(tokens.token(for: secret) == token, "a damaged file locks nobody out")
            try FileManager.default.removeItem(atPath: path)
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
            #expect(throws: GatewayError.self) { try tokens.reload() }
            #expect(tokens.token(for: secret) == token, "nor does one that cannot be read")
            try FileManager.default.removeItem(atPath: path)
            try "".write(toFile: path, atomically: true, encoding: .utf8)
            try tokens.reload()
            #expect(tokens.token(for: secret) == nil)
        }
    }

    @Test func aTokenFileIsReadAsPeopleSaveIt() async throws {
        let (secret, token) = try AccessToken.create("ann", [.read])
        try await withTemporaryDirectory { directory in
            let path = "\(directory)/tokens"
            for text in ["\u{FEFF} # people\r\n\r\n\(token.line)\r\n \r\n", token.line.replacing(" ", with: "\t")] {
                try text.write(toFile: path, atomically: true, encoding: .utf8)
                #expect(try AccessTokens(file: path).token(for: secret) == token)
            }
        }
    }

    @Test(arguments: ["", "two words", "line\nbreak", "ünal", String(repeating: "a", count: 65)])
    func aNameFitsOnALine(_ name: String) {
        #expect(throws: GatewayError.self) { try AccessToken.create(name, [.read]) }
        #expect(throws: GatewayError.self) { try AccessToken.create("ann", []) }
    }

    @Test func aCallerMaySendABurstAndThenItsRate() {
        let start = Instant(nanoseconds: 0)
        var allowance = RequestAllowance(burst: 2, at: start)
        #expect(allowance.take(at: start, perSecond: 10, burst: 2) == nil)
        #expect(allowance.take(at: start, perSecond: 10, burst: 2) == nil)
        #expect(allowance.take(at: start, perSecond: 10, burst: 2) == .milliseconds(100))
        let later = start.advanced(by: .milliseconds(100))
        #expect(allowance.take(at: later, perSecond: 10, burst: 2) == nil)
        #expect(allowance.take(at: later, perSecond: 10, burst: 2) != nil)
    }

    @Test func insertedTextIsNoMarkup() {
        let text = "<script>\"'&"
        let markup: Markup = "<p title=\"\(text)\">\(Markup("<i>\(text)</i>"))</p>"
        #expect(
            markup.html == "<p title=\"&lt;script&gt;&quot;&#39;&amp;\"><i>&lt;script&gt;&quot;&#39;&amp;</i></p>")
    }

    @Test func scriptsCannotReadTheCookieAndOtherSitesCannotSendIt() {
        let cookie = Credentials.setCookie("s", isSecure: true, under: BasePath(""))
        for word in ["HttpOnly", "SameSite=Strict", "Secure", "Path=/"] { #expect(cookie.contains(word)) }
        #expect(Credentials.secret(in: [.cookie: "a=b; holdfast=s"]) == "s")
        #expect(Credentials.secret(in: [.cookie: "xholdfast=s"]) == nil)
        #expect(Credentials.secret(in: [.authorization: "Bearer t", .cookie: "holdfast=s"]) == "t")
        #expect(Credentials.secret(in: [.authorization: "Basic t", .cookie: "holdfast=s"]) == nil)
    }

    @Test func tokensFromAPipeStayValid() throws {
        let pipe = Foundation.Pipe()
        try pipe.fileHandleForWriting.write(contentsOf: Data(try AccessToken.create("a", [.read]).token.line.utf8))
        try pipe.fileHandleForWriting.close()
        let tokens = try AccessTokens(file: "/dev/fd/\(pipe.fileHandleForReading.fileDescriptor)")
        try withExtendedLifetime(pipe) { try tokens.reload() }
        #expect(!tokens.isEmpty)
    }
}
