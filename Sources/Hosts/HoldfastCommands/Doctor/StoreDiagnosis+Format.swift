import HoldfastConnection
import HoldfastJobs
package import HoldfastRedis

extension StoreDiagnosis {
    /// Adds a store of a later format, and workers of an earlier one that have come back after a migration.
    package mutating func examineFormat(of store: RedisConfiguration, transport: any ByteTransport) async {
        guard failure == nil, let keys = try? RQKeys.configured() else { return }
        let client = Self.reader(of: store, transport: transport)
        do { try await StoreFormat(client, keys.on(client)).check() } catch {
            // The other examinations report a store that cannot be read.
            if error.source == .settings || error.serverPrefix == "FORMAT" {
                add(error: "it has another format than some processes", error.message)
            }
        }
        await client.close(grace: .zero)
    }
}
