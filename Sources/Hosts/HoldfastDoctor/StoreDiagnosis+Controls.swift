import HoldfastAgents
import HoldfastConnection
package import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    /// Adds the workers and the partitions in which a switch or a cap does not hold.
    package mutating func examineControls(in store: RedisConfiguration, transport: any ByteTransport) async {
        guard failure == nil else { return }
        let client: RedisClient = Self.reader(of: store, transport: transport)
        for gap in (try? await AgentRuns(client, keys: .configured()).effects.gaps()) ?? [] {
            add(error: gap.problem.visible, gap.remedy)
        }
        for bound in (try? await AgentRuns(client, keys: .configured()).effects.unmatched()) ?? [] {
            add(warning: bound.problem.visible, bound.remedy)
        }
        await client.close(grace: .zero)
    }
}
