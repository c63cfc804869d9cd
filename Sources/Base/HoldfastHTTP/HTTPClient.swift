public import HoldfastRuntime

/// An HTTP client based on libcurl. One thread drives all transfers, and tasks only wait for them.
///
/// Any task can use the client. Close it when you no longer need it; a client that is released closes itself.
public final class HTTPClient: Sendable {
    private let driver: Driver

    public init(_ configuration: HTTPConfiguration = HTTPConfiguration(), runtime: any Runtime = LiveRuntime()) {
        precondition(
            (1...10_000).contains(configuration.maxConcurrent), "maxConcurrent must be 1 to 10000")
        if let agent = configuration.userAgent {
            let refusal = HTTPHeaders.Field(name: "User-Agent", value: agent).refusal
            precondition(refusal == nil, "the user agent cannot be sent: \(refusal ?? "")")
        }
        driver = Driver(configuration, runtime: runtime)
        driver.start()
    }

    deinit { driver.beginClose() }

    /// Sends the request and returns the complete response, whatever its status is.
    ///
    /// Throws an `HTTPError` when there is no complete response. Cancelling the task ends the transfer with the error
    /// `cancelled`.
    public func send(_ request: HTTPRequest) async throws(HTTPError) -> HTTPResponse {
        let stream = try await open(request, acceptsCompression: true)
        var body: [UInt8] = []
        let reader = stream.body.makeAsyncIterator()
        while let bytes = try await reader.next() {
            if body.isEmpty { body = bytes } else { body.append(contentsOf: bytes) }
        }
        return HTTPResponse(head: stream.head, body: body)
    }

    /// Sends the request and returns when the head of the response has arrived. The body arrives as it is read. A slow
    /// reader slows down the sender: the transfer pauses while `bufferLimit` bytes wait. The request asks the server
    /// not to compress the body.
    public func stream(_ request: HTTPRequest) async throws(HTTPError) -> HTTPStream {
        try await open(request, acceptsCompression: false)
    }

    private func open(_ request: HTTPRequest, acceptsCompression: Bool) async throws(HTTPError) -> HTTPStream {
        let url = try RequestURL(request.url)
        defer { EffectTrace.pass("an HTTP request") }
        for field in request.headers.fields {
            guard let reason = field.refusal else { continue }
            throw HTTPError(.badHeader(name: field.name, reason: reason), url: url.printable, outcome: .notSent)
        }
        if Task.isCancelled { throw HTTPError(.cancelled, url: url.printable, outcome: .notSent) }
        let exchange = Exchange(bufferLimit: driver.configuration.bufferLimit)
        let id = try driver.submit(request, url, exchange, acceptsCompression: acceptsCompression).get()
        let head = try await withTaskCancellationHandler {
            await exchange.head()
        } onCancel: {
            driver.post(.cancel(id))
        }.get()
        return HTTPStream(head: head, body: HTTPBody(BodyReader(self, driver, id, exchange)))
    }

    /// Ends all running requests with the error `closed`, and ends the thread. Later requests fail in the same way. The
    /// call is idempotent.
    public func close() async { await driver.close() }

    public var statistics: HTTPStatistics {
        var statistics = driver.statistics.current
        statistics.unfinished = driver.unfinished
        return statistics
    }
}
