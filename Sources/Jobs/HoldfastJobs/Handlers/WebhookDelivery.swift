import HoldfastCrypto
public import HoldfastHTTP
import HoldfastRedis
import HoldfastRuntime

/// Delivers the webhooks of finished and failed jobs.
///
/// ``HandlerRegistry/deliver(_:)`` makes a worker deliver webhooks. The worker then also serves ``queue``.
///
/// Each delivery is a separate job, created atomically with the recorded outcome. It is tried again with growing pauses
/// for about three days (``retries``), until the receiver answers 2xx. Then it is among the failed jobs of ``queue``,
/// and you can requeue it. A receiver can get a delivery more than once, with the same `webhook-id`.
///
/// The request contains RQ's JSON (`job_id`, `func_name`, `status`, `enqueued_at`, `ended_at`, for failures `exc_info`)
/// and `type` (`job.finished` or `job.failed`), `timestamp` and `queue`. If there is a secret, the request is signed by
/// the Standard Webhooks specification. A webhook with the method GET has neither body nor query, as in RQ; its empty
/// body is signed.
public struct WebhookDelivery: Sendable {
    /// The queue of deliveries, on the same server as the jobs.
    public static let queue = QueueName(unchecked: "holdfast.webhooks")
    static let function = "holdfast.webhook"
    /// For events that are not about a job.
    package static let eventFunction = "holdfast.webhook.event"

    /// The times that the specification recommends: immediately, then after 5 s, 5 min, 30 min, 2 h, 5 h, 10 h, 14 h,
    /// 20 h and 24 h.
    public static let retries = RetryPolicy(
        maximum: 9, intervals: [5, 300, 1800, 7200, 18_000, 36_000, 50_400, 72_000, 86_400].map { .seconds($0) },
        jitter: 0.2)

    private let http: HTTPClient
    private let secrets: @Sendable (String) -> [WebhookSecret]

    /// - Parameters:
    ///   - http: The client for the requests. It is not closed here. Create it with
    ///     ``configuration(allowsInternalAddresses:)``, so that it refuses internal addresses. Otherwise everyone who
    ///     can enqueue jobs can send requests into your network.
    ///   - secrets: Returns the secrets for a URL. Return several while you replace one: each of them signs the
    ///     request. Without a secret the attempt fails, and nothing is sent.
    public init(http: HTTPClient, secrets: @escaping @Sendable (_ url: String) -> [WebhookSecret] = { _ in [] }) {
        self.http = http
        self.secrets = secrets
    }

    /// The configuration of an HTTP client for deliveries: no redirects, no proxy, short answers.
    public static func configuration(allowsInternalAddresses: Bool = false) -> HTTPConfiguration {
        var configuration = HTTPConfiguration()
        configuration.allowsInternalAddresses = allowsInternalAddresses
        configuration.usesProxyFromEnvironment = false
        configuration.maxRedirects = 0
        configuration.bodyLimit = 64 << 10
        configuration.userAgent = "holdfast-webhooks"
        return configuration
    }

    func deliver(_ call: WebhookCall, _ context: JobContext) async throws -> Int {
        do { try call.hook.validate() } catch { throw PermanentFailure(error.message) }
        return try await send(call.hook, call.hook.method == .get ? [] : try await call.body(context), context)
    }

    func deliver(_ call: EventCall, _ context: JobContext) async throws -> Int {
        let hook = Webhook(call.url, on: .finished)
        do { try hook.validate() } catch { throw PermanentFailure(error.message) }
        var call: EventCall = call
        try call.decrypt(with: KeySource(context.client.configuration.encryptionKeys))
        return try await send(hook, try call.body, context)
    }

    private func send(_ hook: Webhook, _ body: [UInt8], _ context: JobContext) async throws -> Int {
        let time = context.runtime.wallTime.microseconds / 1_000_000
        // The id of the delivery is the same in every attempt.
        let id = context.jobID.text
        var headers = HTTPHeaders(
            (hook.headers ?? [:]).sorted { $0.key < $1.key }.map { .init(name: $0, value: $1) })
        headers.add("webhook-id", id)
        headers.add("webhook-timestamp", String(time))
        let signatures = secrets(hook.url).map { $0.signature(id: id, timestamp: time, body: body) }
        guard !signatures.isEmpty else {
            throw JobsError(.invalid, "\(hook.url) was not called, because WebhookDelivery has no secret for it")
        }
        headers.add("webhook-signature", signatures.joined(separator: " "))
        if hook.method == .post, headers["Content-Type"] == nil { headers.add("Content-Type", "application/json") }
        var request = HTTPRequest(
            hook.method == .get ? .get : .post, hook.url, headers: headers,
            body: hook.method == .get ? nil : body)
        request.timeout = .seconds(min(hook.timeout, 3600))
        let response = try await http.stream(request)
        // The status decides, however long the body is. Reading a short one keeps the connection for the next delivery.
        let rest = response.body.makeAsyncIterator()
        while (try? await rest.next()) != nil {}
        return try judge(response.head, of: hook, now: context.runtime.wallTime)
    }

    private func judge(_ response: HTTPHead, of hook: Webhook, now: WallTime) throws -> Int {
        switch response.status {
        case 200..<300: return response.status
        case 410: throw PermanentFailure("\(hook.url) answered 410: it does not accept webhooks any more")
        case 429, 503:
            // The pause that the receiver asks for takes precedence over the retry policy.
            if let pause = response.headers.retryPause(now: now), pause <= .seconds(86_400) {
                throw RetryLater(after: pause, "\(hook.url) answered \(response.status)")
            }
        default: break
        }
        throw Refused(url: hook.url, status: response.status)
    }

    struct Refused: Error, CustomStringConvertible {
        let url: String, status: Int
        var description: String { "\(url) answered \(status)" }
    }
}

extension HandlerRegistry {
    /// Makes workers with these handlers deliver webhooks.
    /// - Precondition: called once.
    public mutating func deliver(_ delivery: WebhookDelivery) {
        deliversWebhooks = true
        register(WebhookDelivery.function) { (call: WebhookCall, context) in
            try await delivery.deliver(call, context)
        }
        register(WebhookDelivery.eventFunction) { (call: EventCall, context) in
            try await delivery.deliver(call, context)
        }
    }
}
