// GUIDE begin
import Holdfast

/// Replaces the text of a shared page. One process at a time writes, and a write that comes too late is refused.
func publish(_ text: String, edit: String, nodes: [String], store: String) async throws {
    let locks = try await LockCluster.connect(try LockClusterConfiguration(urls: nodes))
    let client = RedisClient(try RedisConfiguration(url: store))
    let page = try RedisResource("page", on: client)
    try await locks.withLock(LockName("page"), ttl: .seconds(10), wait: .upTo(.seconds(30))) { lease in
        _ = try await page.raise(to: lease.token)
        _ = try await page.apply(Array(text.utf8), token: lease.token, key: IdempotencyKey(edit))
    }
    await locks.close()
    await client.close()
}
// GUIDE end
