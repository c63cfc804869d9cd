import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Finds the bounds whose tools no worker has. `P:hf:tools` has the time at which a worker last declared each tool.
extension Effects {
    /// Workers declare their tools so often.
    package static let declarationInterval = Duration.seconds(30)

    private var toolsKey: RedisArgument { RedisArgument("\(runs.store.first.keys.prefix):hf:tools") }

    package func declare(tools: [String]) async throws(RunError) {
        let now = RedisArgument(runs.client.runtime.wallTime.seconds)
        let members = tools.flatMap { [now, RedisArgument($0)] }
        _ = try await runs.store.first.send(RedisCommand("ZADD", arguments: [toolsKey] + members))
    }

    /// Why a bound on this tool may match nothing. Not all workers can list their tools, so a stored call counts too.
    func doubt(aboutTool tool: String) async throws(RunError) -> String? {
        let store = runs.store.first
        let last = try await store.send(RedisCommand("ZSCORE", toolsKey, RedisArgument(tool))).text.flatMap(Double.init)
        guard let last else {
            if try await hasRuns(EffectFilter(EffectScope(tool: tool)).runFilter) { return nil }
            return "no stored run has had an effect of a tool named \(tool)"
        }
        let missed = RedisArgument(last + 3 * Self.declarationInterval.seconds)
        let newer = try await store.send(RedisCommand("ZCOUNT", toolsKey, missed, "+inf")).integer
        return newer == 0 ? nil : "the workers no longer declare a tool named \(tool)"
    }

    /// The switches and caps that match no served tool.
    package func unmatched() async throws(RunError) -> [(problem: String, remedy: String)] {
        let controls = try await controls()
        let bounds =
            controls.switches.map { ("a switch", $0.scope) } + controls.caps.map { ("the cap \($0.name)", $0.scope) }
        var found: [(problem: String, remedy: String)] = []
        for (tool, group) in Dictionary(grouping: bounds, by: \.1.tool) {
            guard let tool, let doubt = try await doubt(aboutTool: tool) else { continue }
            found += Set(group.map(\.0)).map { ("\($0) may match nothing, because \(doubt)", "check that name") }
        }
        return found.sorted { $0.problem < $1.problem }
    }
}
