public import NIOCore

/// The transport of bytes. All protocol logic is above it, so tests can wrap the sockets to watch or change traffic.
public protocol ByteTransport: Sendable {
    /// Creates a serial context for one client's connections and timers.
    func makeStrand() -> any Strand

    /// Opens a stream to `address` and reports to `events`, always on `strand`: either `opened` and later `closed`, or
    /// only `closed`. Every attempt ends with exactly one `closed`, within `timeout` if there is no answer.
    func open(
        _ address: RedisAddress, secure: Bool, timeout: Duration, on strand: any Strand,
        events: any ByteStreamEvents)

    /// Works like ``open(_:secure:timeout:on:events:)``, but with TLS it expects `serverName` in the certificate
    /// instead of the address's host. The default implementation ignores the name.
    func open(
        _ address: RedisAddress, secure: Bool, serverName: String?, timeout: Duration, on strand: any Strand,
        events: any ByteStreamEvents)
}

extension ByteTransport {
    public func open(
        _ address: RedisAddress, secure: Bool, serverName: String?, timeout: Duration, on strand: any Strand,
        events: any ByteStreamEvents
    ) {
        open(address, secure: secure, timeout: timeout, on: strand, events: events)
    }
}

/// A serial executor with timers. All work of a connection runs on one strand.
public protocol Strand: AnyObject, Sendable {
    /// Runs `work` later on the strand. Work runs in the order of the calls.
    func execute(_ work: @escaping @Sendable () -> Void)

    /// Runs `work` once on the strand, after at least `delay`.
    func schedule(after delay: Duration, _ work: @escaping @Sendable () -> Void) -> any StrandTimer

    /// Whether the caller is running on the strand.
    var isCurrent: Bool { get }

    /// For Holdfast's own loops only: a task that prefers this executor reaches its connections without a thread hop.
    /// Blocking here stalls every connection of the strand, so user code never runs on it.
    var executor: any TaskExecutor { get }
}

public protocol StrandTimer: Sendable {
    /// Prevents a run that has not begun. It can be called from any thread, more than once.
    func cancel()
}

/// One open stream of bytes. All calls are made on its strand.
public protocol ByteStream: AnyObject, Sendable {
    /// Writes the bytes and flushes them.
    func write(_ bytes: ByteBuffer)

    /// False while the peer does not accept more bytes. `writabilityChanged` reports the end of that state.
    var isWritable: Bool { get }

    /// How many parts of long writes the peer has taken so far. It shows that a slow peer is not a dead one.
    var partsTaken: Int { get }

    /// Closes the stream; `closed` follows.
    func close()

    /// Closes the stream, and discards the bytes that the peer has not received, so that they cannot arrive late.
    func abort()
}

extension ByteStream {
    public var partsTaken: Int { 0 }

    public func abort() { close() }
}

/// Receives the events of a stream, on its strand.
public protocol ByteStreamEvents: AnyObject, Sendable {
    func opened(_ stream: any ByteStream)
    func received(_ bytes: ByteBuffer)
    func writabilityChanged()
    /// - Parameter reason: A sentence; nil for a normal end of the stream.
    func closed(_ reason: String?)
}
