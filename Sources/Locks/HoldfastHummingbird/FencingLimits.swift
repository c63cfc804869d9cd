/// The limits of a ``FencingMiddleware``.
public struct FencingLimits: Sendable {
    /// The lease of a server on a resource. Another server can take the resource after this time without a renewal. The
    /// lease is renewed after each third.
    public var lease: Duration = .seconds(30)
    /// How long a request waits while others use the resource. After that the response is 409.
    public var patience: Duration = .seconds(10)
    /// How long the first responses are kept for repeated requests.
    public var retention: Duration = .seconds(86_400)
    /// The maximum size of a request's body in bytes. A larger one gets the response 413.
    public var requestBytes = 1 << 20
    /// The maximum size of a response's body in bytes. A larger one cannot be stored, so the first request and every
    /// repetition get the response 500, although the handler has taken effect.
    public var responseBytes = 1 << 20

    public init() {}
}
