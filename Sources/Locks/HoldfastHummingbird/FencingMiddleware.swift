import HTTPTypes
import HoldfastCrypto
import HoldfastLocks
import HoldfastResources
public import HoldfastRuntime
public import Hummingbird
import NIOCore

/// Checks `Fencing-Token` and `Idempotency-Key` on the routes behind it.
///
/// It guarantees, as long as its store answers and loses no data:
/// - A request with a lower token than an earlier request to the same resource is refused with 412, and its handler
///   does not start.
/// - Only one handler at a time uses a resource, on all servers that share the store, as long as the handler's lease
///   lasts. The lease is renewed while the handler runs. So the request of a later holder waits until the earlier one
///   has ended.
/// - A repeated request gets the first response, marked `Idempotent-Replayed: true`, and its handler does not run.
///
/// It cannot guarantee more, because the handler's effect is not part of the store's atomic step. If a handler is
/// paused for longer than its lease, or its server crashes, it may take effect late, or without a record. Only the
/// system where the effect happens can refuse that: pass ``FencedRequest/token`` and ``FencedRequest/key`` to it.
///
/// GET, HEAD, OPTIONS and TRACE do not need the two header fields. If they have a token, they first raise the fence and
/// wait until the running request on the resource has ended. Then only the new holder can change what they read.
public struct FencingMiddleware<Context: RequestContext>: RouterMiddleware {
    public typealias Naming = @Sendable (Request, Context) async throws -> String

    let store: any RequestStore
    let abandoned: AbandonedRequests
    let limits: FencingLimits
    let runtime: any Runtime
    let resource: Naming
    let scope: Naming

    /// - Parameters:
    ///   - store: Shared by all servers of the resources.
    ///   - abandoned: What to do with a request whose handler was interrupted by a crash. No choice suits every case:
    ///     with `.runAgain` the effect may happen twice unless the handler prevents it; with `.refuse` a request may
    ///     stay without a response until a person intervenes.
    ///   - resource: The name of the resource that a request refers to, 1 to 512 bytes; by default its path. A longer
    ///     name gets the response 400.
    ///   - scope: The owner of an idempotency key, such as the user's name. A response is repeated only within its
    ///     scope. Return the same name for all clients only if all of them may see all responses.
    public init(
        store: any RequestStore, abandoned: AbandonedRequests, limits: FencingLimits = FencingLimits(),
        runtime: any Runtime = LiveRuntime(), scope: @escaping Naming,
        resource: @escaping Naming = { request, _ in request.uri.path }
    ) {
        self.store = store
        self.abandoned = abandoned
        self.limits = limits
        self.runtime = runtime
        self.resource = resource
        self.scope = scope
    }

    public func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        do {
            if [.get, .head, .options, .trace].contains(request.method) {
                return try await look(request, context, next)
            }
            return try await change(request, context, next)
        } catch let problem as Problem {
            return problem.response()
        } catch let error as ResourceError {
            return Problem(error).response()
        }
    }

    // MARK: -

    private func look(
        _ request: Request, _ context: Context, _ next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        guard let token = try RequestFields.token(request.headers) else { return try await next(request, context) }
        let resource = try await name(of: request, context)
        let admission = try await patiently { () throws(ResourceError) in try await store.raise(resource, to: token) }
        guard case .run = admission else { return refusal(admission, resource, token) }
        let current = FencedRequest(resource: resource, token: token, key: nil, attempt: 1, lease: LeaseState())
        return try await FencedRequest.$current.withValue(current) { try await next(request, context) }
    }

    private func change(
        _ request: Request, _ context: Context, _ next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        let token = try RequestFields.requiredToken(request.headers)
        let key = try RequestFields.requiredKey(request.headers)
        var request = request
        let body = try await collected(request, upTo: limits.requestBytes)
        request.body = RequestBody(buffer: body)
        let claim = RequestClaim(
            resource: try await name(of: request, context), token: token, scope: try await scope(request, context),
            key: key, fingerprint: Self.fingerprint(request, body), owner: runtime.randomHex(bytes: 16))
        let admission = try await patiently { () throws(ResourceError) in
            try await store.begin(claim, lease: limits.lease, retention: limits.retention, abandoned: abandoned)
        }
        guard case .run(let attempt) = admission else { return refusal(admission, claim.resource, token) }
        let lease = LeaseState()
        let current = FencedRequest(
            resource: claim.resource, token: token, key: key, attempt: attempt, lease: lease)
        return try await FencedRequest.$current.withValue(current) {
            try await holding(claim, lease) { try await run(claim, request, context, next) }
        }
    }

    private func name(of request: Request, _ context: Context) async throws -> String {
        let name = try await resource(request, context)
        try ResourceBounds.check(name: name)
        return name
    }

    /// Runs the handler, and keeps what it answered.
    private func run(
        _ claim: RequestClaim, _ request: Request, _ context: Context,
        _ next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        let answer: StoredResponse
        do {
            var response: Response
            do { response = try await next(request, context) } catch let error as any HTTPResponseError {
                // An answer like any other, only thrown.
                response = try error.response(from: request, context: context)
            }
            answer = try await StoredResponse(response, limit: limits.responseBytes)
        } catch {
            // How far the handler came, nobody knows. The resource is freed also for a caller that has gone away.
            let store = store
            try? await runtime.shielded { try await store.abandon(claim) }
            throw error
        }
        let (store, retention) = (store, limits.retention)
        let counts = try await runtime.shielded { try await store.complete(claim, with: answer, retention: retention) }
        guard counts else {
            throw Problem(
                .abandoned, 503, "the handler lost its lease and another attempt has begun: repeat the request",
                resource: claim.resource)
        }
        return answer.response(isReplay: false)
    }

    /// Renews the lease while the body runs.
    private func holding<Value: Sendable>(
        _ claim: RequestClaim, _ lease: LeaseState, _ body: () async throws -> Value
    ) async throws -> Value {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { [store, limits, runtime] in
                var ends = runtime.now.advanced(by: limits.lease)
                while true {
                    do { try await runtime.sleep(for: limits.lease / 3) } catch { return }
                    let asked = runtime.now
                    // A store that does not answer may do so the next time.
                    let renewed = try? await store.renew(claim, lease: limits.lease)
                    if renewed == true { ends = asked.advanced(by: limits.lease) }
                    if renewed == false || runtime.now >= ends { return lease.lose() }
                }
            }
            defer { group.cancelAll() }
            return try await body()
        }
    }

    /// Asks until the resource is free, for as long as the limits say.
    private func patiently(
        _ ask: () async throws(ResourceError) -> RequestAdmission
    ) async throws -> RequestAdmission {
        let deadline = runtime.now.advanced(by: limits.patience)
        while true {
            let admission = try await ask()
            guard case .occupied = admission, runtime.now < deadline else { return admission }
            try await runtime.sleep(for: .milliseconds(1) + runtime.jitter(upTo: .milliseconds(20)))
        }
    }

    private func refusal(_ admission: RequestAdmission, _ resource: String, _ token: FencingToken) -> Response {
        switch admission {
        case .replay(let answer): return answer.response(isReplay: true)
        case .stale(let fence):
            return Problem(ResourceError.stale(resource: resource, token: token, fence: fence)).response()
        case .keyReused:
            return Problem(.keyReused, 422, "the key was used for another method, path or body", resource: resource)
                .response()
        case .inFlight(let remaining):
            return Problem(.inFlight, 409, "wait for its response, then try again", resource: resource)
                .response(retryAfter: min(remaining, .seconds(1)))
        case .occupied(let remaining):
            return Problem(.occupied, 409, "other requests were using it all the time; try again", resource: resource)
                .response(retryAfter: remaining)
        case .abandoned:
            return Problem(
                .abandoned, 409, "it may have taken effect: check that, and use a new key", resource: resource
            ).response()
        case .run: preconditionFailure("an admitted request is not refused")
        }
    }

    private static func fingerprint(_ request: Request, _ body: ByteBuffer) -> String {
        var hash = SHA256()
        // No method or path has a line break.
        hash.update("\(request.method.rawValue)\n\(request.head.path ?? "")\n".utf8)
        hash.update(body.readableBytesView)
        return hash.finalize().hex
    }
}
