package import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

extension LockClusterConfiguration {
    /// Applies `HOLDFAST_NODE_TIMEOUT`, with which the commands and Python wait longer for distant or busy nodes.
    package func withGivenTimeout(variable: (String) -> String? = GivenVariable.text) throws -> Self {
        guard let text = variable("HOLDFAST_NODE_TIMEOUT"), !text.isEmpty else { return self }
        guard let timeout = Duration(written: text), (.milliseconds(1) ... .seconds(60)).contains(timeout) else {
            throw SettingsError(
                "HOLDFAST_NODE_TIMEOUT must be between 1ms and 60s, such as 2s, not '\(text)'", isUsage: true)
        }
        var configuration = self
        configuration.nodeTimeout = timeout
        // Otherwise a connection would be given up while a round still waits for it.
        for index in nodes.indices {
            configuration.nodes[index].commandTimeout = max(nodes[index].commandTimeout, timeout)
            configuration.nodes[index].connectTimeout = max(nodes[index].connectTimeout, timeout)
        }
        return configuration
    }
}
