import HoldfastConnection
import HoldfastLocks
import HoldfastRedis
import Testing

@Suite struct NodeTimeoutTests {
    private func configuration(_ text: String?) throws -> LockClusterConfiguration {
        try LockClusterConfiguration(urls: ["redis://a"]).withGivenTimeout { _ in text }
    }

    @Test(arguments: [(nil, 0.5, 1.0), ("", 0.5, 1), ("3s", 3, 3), ("250ms", 0.25, 1)] as [(String?, Double, Double)])
    func aConnectionOutlastsItsRound(text: String?, round: Double, connection: Double) throws {
        let configuration = try configuration(text)
        #expect(configuration.nodeTimeout == .seconds(round))
        #expect(configuration.nodes[0].commandTimeout == .seconds(connection))
        #expect(configuration.nodes[0].connectTimeout == .seconds(connection))
    }

    @Test(arguments: ["0", "soon", "-1", "2min"]) func aWrongValueIsNamed(text: String) {
        let error = #expect(throws: SettingsError.self) { try configuration(text) }
        #expect(error?.description.contains("HOLDFAST_NODE_TIMEOUT") == true)
    }
}
