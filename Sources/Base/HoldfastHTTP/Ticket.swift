internal import HoldfastRuntime

/// A request on its way to the driver thread.
struct Ticket: Sendable {
    let id: UInt64
    let request: HTTPRequest
    let url: RequestURL
    let deadline: Instant
    let exchange: Exchange
    /// Not for a body that is read as it arrives: libcurl decodes one read from the network as a whole and keeps it
    /// while the transfer is paused, and 16 KiB can become 16 MiB.
    let acceptsCompression: Bool

    func error(_ kind: HTTPError.Kind, outcome: HTTPError.Outcome) -> HTTPError {
        HTTPError(kind, url: url.printable, outcome: outcome)
    }
}
