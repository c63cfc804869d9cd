import HoldfastAgents
import HoldfastConnection
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

extension StoreDiagnosis {
    /// Adds the runs that get no further without new code or an operator.
    mutating func examineParkedRuns(in store: RedisConfiguration, transport: any ByteTransport) async {
        guard failure == nil else { return }
        let client = Self.reader(of: store, transport: transport)
        for group in (try? await AgentRuns(client, keys: .configured()).parked()) ?? [] {
            guard let oldest = group.first.first else { continue }
            let seconds = Int(max(0, client.runtime.wallTime.seconds - oldest.since.seconds))
            add(
                warning: "\(group.name.visible) has \(group.count.counted("parked run")), the oldest for \(seconds) s",
                "'holdfast agent show \(oldest.id.visible.shellWord)' says why; remove the cause, and start a worker "
                    + "or resume the runs in the dashboard")
        }
        await client.close(grace: .zero)
    }
}
