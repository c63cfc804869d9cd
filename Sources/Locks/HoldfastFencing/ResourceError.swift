public import HoldfastLocks

/// The error of a request to a fenced resource.
public enum ResourceError: Error, Sendable, Hashable {
    /// The token is stale: a later holder has used the resource, and the caller's lease ended unnoticed. Nothing was
    /// written.
    case stale(resource: String, token: FencingToken, fence: FencingToken)
    /// The idempotency key was used before for another request. Nothing was written.
    case keyReused(key: String)
    /// An argument is not valid; the message says what to change.
    case invalid(String)
    /// The resource's own rules forbid the request, for example because of a missing account or too little credit.
    /// Nothing was written.
    case refused(String)
    /// The store did not answer, or gave an unexpected answer. The error says whether the request may have had an
    /// effect. Repeating the request with the same idempotency key is safe.
    case unavailable(StoreError)
}

extension ResourceError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .stale(let resource, let token, let fence):
            "\(resource): the token \(token) is stale; a later holder has used the resource with token \(fence)"
        case .keyReused(let key): "the idempotency key \(key) was used for another request"
        case .invalid(let sentence), .refused(let sentence): sentence
        case .unavailable(let error): "the store is unavailable: \(error)"
        }
    }
}
