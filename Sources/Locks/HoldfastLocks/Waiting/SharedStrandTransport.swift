import HoldfastRedis

/// Puts all connections on one strand, so that the messages of several nodes wake one thread.
struct SharedStrandTransport: ByteTransport {
    let base: any ByteTransport
    let strand: any Strand

    func makeStrand() -> any Strand { strand }

    func open(
        _ address: RedisAddress, secure: Bool, timeout: Duration, on strand: any Strand, events: any ByteStreamEvents
    ) {
        base.open(address, secure: secure, timeout: timeout, on: strand, events: events)
    }
}
