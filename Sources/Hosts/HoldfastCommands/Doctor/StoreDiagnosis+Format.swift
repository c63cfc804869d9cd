import HoldfastConnection
import HoldfastJobs
import HoldfastRedis

extension StoreDiagnosis {
    /// Adds a store of a later format, and workers of an earlier one that have come back after a migration.
    mutating func examineFormat(of client: RedisClient) async {
        guard failure == nil, let keys = try? RQKeys.configured() else { return }
        do { try await StoreFormat(client, keys.on(client)).check() } catch {
            // The other examinations report a store that cannot be read.
            if error.source == .settings || error.serverPrefix == "FORMAT" {
                add(error: "it has another format than some processes", error.message)
            }
        }
    }
}
