/// Statistics of an `HTTPClient`. The first two values are current levels; the others count since its creation.
public struct HTTPStatistics: Sendable, Hashable {
    /// The number of existing libcurl handles. It is 0 whenever no request is running; tests use it to prove that none
    /// leaks.
    public var openHandles = 0
    /// The number of accepted but unfinished requests: they wait, are being transferred, or have a body that the caller
    /// has not read.
    public var unfinished = 0
    public var connectionsOpened = 0
    /// How often a transfer paused because its reader was slower than the network.
    public var pauses = 0
    /// The largest number of bytes that ever waited for one reader.
    public var peakBuffered = 0
}
