import HoldfastHTTP
import HoldfastRuntime

/// What an answer means for the call.
enum HTTPVerdict: Sendable, Equatable {
    case succeeded
    /// Nothing happened, and the model can correct the call.
    case refused
    /// The same call may come again after this pause.
    case later(Duration?)
    case unknown

    /// - Parameters:
    ///   - isRepeatable: Whether a second call does no harm.
    ///   - isRepeated: Whether this is a second call.
    init(_ head: HTTPHead, isRepeatable: Bool, isRepeated: Bool, now: WallTime) {
        let pause = head.headers.retryPause(now: now)
        switch head.status {
        case 200...299: self = .succeeded
        // The answer says nothing about the first copy of the request.
        case _ where head.isAfterResend: self = .unknown
        case 429: self = .later(pause)
        // The server did not wait for the whole request, or works on it still.
        case 408, 425: self = isRepeatable ? .later(pause) : .unknown
        // The server may still work on the first request with this key.
        case 409 where isRepeatable && isRepeated: self = .unknown
        case 400...499: self = .refused
        case 503 where head.headers["Retry-After"] != nil && isRepeatable: self = .later(pause)
        default: self = .unknown
        }
    }
}
