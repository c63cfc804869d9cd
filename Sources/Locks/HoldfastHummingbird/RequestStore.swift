public import HoldfastLocks
public import HoldfastResources

/// The storage of ``FencingMiddleware`` for fences, leases and first responses. Each call is one atomic step, also
/// between servers that share the store.
public protocol RequestStore: Sendable {
    /// Requests permission to run a request's handler. Repeating the call with the same claim is harmless.
    /// - Parameters:
    ///   - lease: How long the handler has exclusive use of the resource, unless the lease is renewed.
    ///   - retention: How long the request is remembered.
    func begin(
        _ claim: RequestClaim, lease: Duration, retention: Duration, abandoned: AbandonedRequests
    ) async throws(ResourceError) -> RequestAdmission

    /// - Returns: False when the lease has ended.
    func renew(_ claim: RequestClaim, lease: Duration) async throws(ResourceError) -> Bool

    /// Stores the response and releases the resource.
    /// - Returns: False when a later attempt has begun; only the response of that attempt counts.
    func complete(
        _ claim: RequestClaim, with answer: StoredResponse, retention: Duration
    ) async throws(ResourceError) -> Bool

    /// Releases the resource without a response, when it is unknown how far the handler got.
    func abandon(_ claim: RequestClaim) async throws(ResourceError)

    /// Raises a resource's fence, for requests that change nothing.
    func raise(_ resource: String, to token: FencingToken) async throws(ResourceError) -> RequestAdmission
}

/// One attempt to execute a request.
public struct RequestClaim: Sendable, Hashable {
    public var resource: String
    public var token: FencingToken
    /// The owner of the key. The same key in another scope is a different key.
    public var scope: String
    public var key: IdempotencyKey
    /// A digest of method, path and body.
    public var fingerprint: String
    /// Identifies the attempt; every attempt has a different value.
    public var owner: String

    public init(
        resource: String, token: FencingToken, scope: String, key: IdempotencyKey, fingerprint: String, owner: String
    ) {
        self.resource = resource
        self.token = token
        self.scope = scope
        self.key = key
        self.fingerprint = fingerprint
        self.owner = owner
    }
}

/// The decision about a request.
public enum RequestAdmission: Sendable, Hashable {
    /// The handler may run. After ``RequestStore/raise(_:to:)`` it means that the resource is free.
    case run(attempt: Int)
    /// The request was executed before, with this response.
    case replay(StoredResponse)
    /// The same request is being executed now.
    case inFlight(remaining: Duration)
    /// Another request is using the resource.
    case occupied(remaining: Duration)
    case stale(fence: FencingToken)
    /// The key was used for another request.
    case keyReused
    /// An earlier attempt ended without a response, and the request must not run again.
    case abandoned
}

/// What to do with a request whose earlier attempt ended without a response, because its server crashed or lost its
/// lease, or its handler threw an error.
public enum AbandonedRequests: String, Sendable, Hashable {
    /// Run the handler again. It must expect that an earlier attempt took effect (``FencedRequest/attempt``).
    case runAgain
    /// Never run it again. The response is 409 until the key expires, so a person has to check what happened.
    case refuse
}

/// A complete stored response.
public struct StoredResponse: Sendable, Hashable, Codable {
    public struct Field: Sendable, Hashable, Codable {
        public var name: String
        public var value: String

        public init(name: String, value: String) {
            self.name = name
            self.value = value
        }
    }

    public var status: Int
    public var fields: [Field]
    public var body: [UInt8]

    public init(status: Int, fields: [Field], body: [UInt8]) {
        self.status = status
        self.fields = fields
        self.body = body
    }
}
