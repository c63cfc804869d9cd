package import NIOCore

extension RedisClient {
    /// Clients of the same server, one for each event loop of the transport. A task on the executor of its loop's
    /// client reaches the server without a thread hop.
    ///
    /// This client is one of them. Close the others. Empty if the transport has no event loops.
    package func onEachEventLoop() -> [(loop: any EventLoop, client: RedisClient)] {
        guard let transport = link.transport as? NIOTransport, let own = strand as? NIOStrand else { return [] }
        return transport.loops.map { loop in
            if loop === own.loop { return (loop, self) }
            let client = RedisClient(
                configuration, scripts: link.scripts, transport: transport, runtime: runtime, strand: NIOStrand(loop))
            return (loop, client)
        }
    }
}
