import HoldfastBridge
import HoldfastProcess
import HoldfastRuntime
import HoldfastWorkflows
import Synchronization

/// The Python modules whose tools the agents of this process use. Each has its own warm processes.
final class PythonModules: Sendable {
    private struct Address: Hashable {
        let module: String
        let directory: String
        let processes: Int
    }

    private let pools: Mutex<[Address: WarmPool]> = Mutex([:])

    /// The tools that a file takes from a module.
    /// - Throws: if the module cannot be loaded, or lacks a tool that the file names.
    func tools(
        _ set: ToolDescription, in directory: String, _ guardian: GroupGuard, _ runtime: any Runtime
    ) async throws -> [PythonTool] {
        let address: Address = Address(module: set.python ?? "", directory: directory, processes: set.processes ?? 8)
        let pool: WarmPool = pools.withLock { pools in
            let pool: WarmPool =
                pools[address]
                ?? WarmPool(
                    PythonCommand.host(modules: [address.module], directory: directory), size: address.processes,
                    killAfter: .seconds(5), guardian: guardian, runtime: runtime)
            pools[address] = pool
            return pool
        }
        let tools: [PythonTool] = try await PythonTool.all(of: pool)
        let names: [String] = tools.map(\.name)
        if names.isEmpty { throw BridgeError(.invalid, "the module \(address.module) has no function with @hf.tool") }
        // A misspelt name in `approve` would protect nothing.
        if let name = (set.askedNames + (set.only ?? [])).first(where: { !names.contains($0) }) {
            let advice: String = Spelling.advice(for: name, in: names)
            throw BridgeError(.invalid, "the module \(address.module) has no tool '\(name)'; \(advice)")
        }
        return tools.filter { set.only?.contains($0.name) ?? true }
    }
}
