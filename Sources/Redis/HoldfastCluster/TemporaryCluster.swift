import Foundation
public import HoldfastRuntime

/// Runs `body` with a new cluster in a temporary directory, for tests and demonstrations. When `body` returns or
/// throws, the servers are stopped and the directory is removed. The servers have no password.
/// - Parameter nodeSettings: Additional settings for every lock node.
/// - Parameter replicas: See ``ClusterConfiguration/replicas``.
/// - Parameter shards: See ``ClusterConfiguration/shards``.
/// - Parameter partitions: See ``ClusterConfiguration/partitions``.
public func withTemporaryCluster<Value>(
    nodes: Int = 5, stores: Int = 1, replicas: Int = 0, shards: Int = 0, partitions: Int = 1,
    nodeFsync: AppendFsync = .always, storeFsync: AppendFsync = .always,
    nodeSettings: [ServerSetting] = [], runtime: any Runtime = LiveRuntime(),
    isolation: isolated (any Actor)? = #isolation,
    _ body: (LocalCluster) async throws -> Value
) async throws -> Value {
    let directory = FileManager.default.temporaryDirectory.path + "/holdfast-" + runtime.randomHex(bytes: 8)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    var configuration = ClusterConfiguration(nodes: nodes, stores: stores, directory: directory)
    configuration.isThrowAway = true
    configuration.replicas = replicas
    (configuration.shards, configuration.partitions) = (shards, partitions)
    configuration.nodeFsync = nodeFsync
    configuration.storeFsync = storeFsync
    for member in configuration.members where member.role == .lockNode && !nodeSettings.isEmpty {
        configuration.extraSettings[member.name] = nodeSettings
    }
    let cluster = try await LocalCluster.start(configuration, runtime: runtime)
    do {
        let value = try await body(cluster)
        await cluster.stop(grace: .seconds(2))
        return value
    } catch {
        await cluster.stop(grace: .seconds(2))
        throw error
    }
}
