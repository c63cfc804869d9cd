import HoldfastRedis
import NIOCore

/// A client of the store for each event loop. A request is handled on the loop of its connection, and neither its
/// commands nor its answer need another thread.
struct StoreClients: Sendable {
    private let shared: RedisClient
    /// By the identity of their event loops.
    let byLoop: [ObjectIdentifier: RedisClient]

    init(_ shared: RedisClient) {
        self.shared = shared
        byLoop = Dictionary(
            uniqueKeysWithValues: shared.onEachEventLoop().map { (ObjectIdentifier($0.loop), $0.client) })
    }

    /// Where to handle the requests of a connection. Nil for Swift's global pool.
    @Sendable func executor(of channel: any Channel) -> (any TaskExecutor)? {
        byLoop[ObjectIdentifier(channel.eventLoop)]?.strand.executor
    }

    /// Closes all clients but the one that they were made of.
    func close() async { for client in byLoop.values where client !== shared { await client.close() } }
}
