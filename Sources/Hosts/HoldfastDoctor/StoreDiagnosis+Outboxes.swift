import HoldfastAgents
import HoldfastConnection
package import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    /// Adds the outboxes whose rows do not reach the store.
    package mutating func examineOutboxes(in store: RedisConfiguration, transport: any ByteTransport) async {
        guard failure == nil else { return }
        let client: RedisClient = Self.reader(of: store, transport: transport)
        let now: WallTime = client.runtime.wallTime
        for outbox in (try? await AgentRuns(client, keys: .configured()).outboxes(at: now)) ?? [] {
            let name: String = "the outbox \(outbox.name.visible)"
            if !outbox.hasRelay(at: now) {
                add(
                    error: "no worker relays \(name), so runs that start in its transactions do not begin",
                    "pass that database to a worker, as in hf.serve(workflow, database)")
            } else if outbox.isBehind(at: now) {
                add(
                    error: "\(name) is \(Int(outbox.lag(at: now))) s behind, with \(outbox.waiting.counted("row"))",
                    "read the log of the workers that relay it")
            }
            if outbox.failed > 0 {
                add(
                    error: "the store has refused \(outbox.failed.counted("row")) of \(name)",
                    "SELECT * FROM holdfast.outbox WHERE error IS NOT NULL; then delete them, or set error to NULL")
            }
        }
        await client.close(grace: .zero)
    }
}
