import Testing

@testable import HoldfastGateway

@Suite struct HostRuleTests {
    private let rule = HostRule(names: ["Gateway.example", "https://Copied.example/", "port.example:443"])

    @Test(arguments: [
        "localhost", "localhost:7700", "127.0.0.1:7700", "[::1]:7700", "10.1.2.3", "gateway.example:80", "::1",
        "copied.example", "port.example:8443",
    ])
    func known(_ authority: String) {
        // An IPv6 address has brackets in Host.
        #expect(rule.allows(authority) == (authority != "::1"))
    }

    @Test(arguments: [
        "", "evil.example", "localhost.evil.example", "127.0.0.1.evil.example", "gateway.example.evil.example",
        "localhost:80x", "[::1]evil", "[::1", "localhost:7700:1",
    ])
    func unknown(_ authority: String) { #expect(!rule.allows(authority)) }

    @Test func onlyThisMachineReachesLoopback() {
        #expect(["127.0.0.1", "127.1.2.3", "::1", "localhost"].allSatisfy(HostRule.isLoopback))
        #expect(!["0.0.0.0", "::", "10.0.0.1", "127.evil.example", "127.1", ""].contains(where: HostRule.isLoopback))
    }
}
