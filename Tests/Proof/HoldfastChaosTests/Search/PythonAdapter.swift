import Checkout
import Foundation
import HoldfastCluster
import HoldfastRuntime

@testable import HoldfastChaos

/// Starts servers for an adapter, and asks it what its library can do.
/// - Parameter arguments: Python's arguments, as a shell reads them. The modules in chaos/adapters can be imported.
func withPythonAdapter<Value: Sendable>(
    _ arguments: String, nodes: Int, _ body: (SearchServers, LockLibrary) async throws -> Value
) async throws -> Value {
    let repository = Checkout.root.path
    let environment = ProcessInfo.processInfo.environment["HOLDFAST_RQ_VENV"] ?? repository + "/.build/rq-venv"
    let line = "env PYTHONPATH='\(repository)/chaos/adapters' '\(environment)/bin/python' \(arguments)"
    return try await withTemporaryCluster(nodes: nodes, nodeFsync: .never) { cluster in
        let servers = try SearchServers(
            adapter: line, nodes: cluster.nodeURLs, store: cluster.storeURLs[0],
            log: cluster.directory + "/adapter.log")
        let process = try await AdapterProcess.start(line, log: servers.log, runtime: LiveRuntime())
        let library = LockLibrary(try await process.open(nodes: cluster.nodeURLs, store: servers.store))
        await process.stop()
        return try await body(servers, library)
    }
}
