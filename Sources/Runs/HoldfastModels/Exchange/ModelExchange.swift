import HoldfastHTTP
import HoldfastRuntime
import Logging

/// Asks a model's server, and asks again when another try may succeed.
///
/// A request has no effect but its cost, so it is repeated: after a status that is not known to be final, when the
/// connection fails, when an answer takes too long or is cut off, and after failures that the server reports inside an
/// answer. The wait is what the server's `Retry-After` asks for, up to a limit, or else an exponential back-off with
/// jitter. A ``UselessAnswer`` is asked for again too. An answer that breaks the protocol is final, because another one
/// would cost the same and seldom help.
struct ModelExchange: Sendable {
    typealias Channel = (client: HTTPClient, runtime: any Runtime, logger: Logger)

    let channel: Channel
    let retry: CallRetry
    /// Removed from what the server says.
    let apiKey: APIKey?
    let onRetry: (@Sendable (ModelRetry) -> Void)?
    let author: AnswerAuthor

    /// - Parameters:
    ///   - write: Makes the HTTP request of each try.
    ///   - check: Corrects an answer by what is known of the server. Returns nil if it may have been cut.
    ///   - learn: Gets a refusal. Returns whether the next request differs, so that it may be accepted.
    func ask(
        _ request: ModelRequest, _ assembler: some AnswerAssembler, onText: (String) -> Void,
        write: (ModelRequest) -> HTTPRequest, check: (ModelResponse) -> ModelResponse?,
        learn: (_ status: Int, _ message: String) -> Bool
    ) async throws(ModelError) -> ModelResponse {
        var attempt = 1
        var firstFailure: Instant?
        var request: ModelRequest = author.withoutOthers(request)
        var usage: TokenUsage = TokenUsage()
        while true {
            let failure: Failure
            do throws(Failure) {
                let sent: ModelResponse = try await once(write(request), assembler, attempt, onText)
                // Useless answers are billed too.
                usage += tokens(of: sent, to: request)
                guard let written = check(sent) else { throw Failure(error: .endedEarly, isRetryable: true) }
                let answer = WrittenThoughts.removed(from: written)
                var response: ModelResponse = WrittenCalls.found(in: answer, request)
                response.usage = usage
                if response.text != answer.text || response.finishReason.isIncomplete { response.echo = .none }
                let isStrict: Bool = attempt == 1 && retry.attempts > 1
                guard let reason = UselessAnswer.reason(response, to: request, isStrict: isStrict) else {
                    return author.marking(response)
                }
                failure = Failure(error: .malformedAnswer(reason), isRetryable: true)
            } catch { failure = error }
            if case .refused(let status, let message, _) = failure.error,
                request.dropThoughts(after: message) || learn(status, message)
                    || [400, 422].contains(status) && (request.renameRepeatedCalls() || request.dropExtras())
            {
                continue
            }
            let start: Instant = firstFailure ?? channel.runtime.now
            firstFailure = start
            guard failure.isRetryable,
                let pause = retry.pause(
                    after: attempt, elapsed: start.duration(to: channel.runtime.now), runtime: channel.runtime)
            else { throw failure.error }
            let wait = failure.retryAfter.map { min($0, retry.longestRetryAfter) } ?? pause
            attempt += 1
            let next = ModelRetry(error: failure.error, attempt: attempt, attempts: retry.attempts, wait: wait)
            // Whoever is told need not read the log.
            channel.logger.log(level: onRetry == nil ? .warning : .notice, "\(next)")
            onRetry?(next)
            do { try await channel.runtime.sleep(for: wait) } catch { throw .cancelled }
        }
    }

    /// Why a try failed, and whether another one may succeed.
    private struct Failure: Error {
        var error: ModelError
        var isRetryable = false
        var retryAfter: Duration?
    }

    private func once(
        _ request: HTTPRequest, _ assembler: some AnswerAssembler, _ attempt: Int, _ onText: (String) -> Void
    ) async throws(Failure) -> ModelResponse {
        let head: HTTPHead
        var pause: Duration?
        var whole: [UInt8] = []
        do {
            let stream = try await channel.client.stream(request)
            head = stream.head
            pause = head.headers.retryPause(now: channel.runtime.wallTime)
            if head.isSuccess, head.headers["Content-Type"]?.lowercased().hasPrefix("text/event-stream") == true {
                return try await read(stream.body, assembler, onText)
            }
            for try await bytes in stream.body { whole += bytes }
        } catch let error as HTTPError {
            if error.kind == .cancelled { throw Failure(error: .cancelled) }
            throw Failure(error: .transport(error, attempts: attempt), isRetryable: error.isWorthRetrying)
        } catch let error as ModelError {
            throw inside(error, attempt, pause)
        } catch {
            preconditionFailure("HTTP and the assembler throw typed errors, not \(error)")
        }
        guard head.isSuccess else {
            throw refusal(head.status, Self.message(head, whole), attempt, pause ?? ReportedError.pause(in: whole))
        }
        do { return try Self.response(whole, assembler) } catch { throw inside(error, attempt, pause) }
    }

    /// The last event of the Responses API repeats the whole answer and the tools.
    private static var decoder: ServerSentEventDecoder {
        var decoder: ServerSentEventDecoder = ServerSentEventDecoder(limit: 16 << 20)
        decoder.readsErrorField = true
        return decoder
    }

    /// Reads an answer that has arrived as a whole. Some gateways stream events and call them JSON.
    private static func response(
        _ whole: [UInt8], _ fresh: some AnswerAssembler
    ) throws(ModelError) -> ModelResponse {
        // DeepSeek sends empty lines while a request waits, and may give up on it.
        if whole.allSatisfy({ $0 <= 0x20 }) { throw .endedEarly }
        guard ["data:", "event:", ":"].contains(where: { whole.starts(with: $0.utf8) }) else {
            return try fresh.response(whole)
        }
        var (decoder, assembler) = (Self.decoder, fresh)
        let events = (try? decoder.feed(whole)) ?? []
        for event in events { if try assembler.feed(event) { break } }
        return try assembler.response()
    }

    private func read(
        _ body: HTTPBody, _ fresh: some AnswerAssembler, _ onText: (String) -> Void
    ) async throws -> ModelResponse {
        var decoder = Self.decoder
        var assembler = fresh
        // Some gateways call an answer or an error in JSON a stream.
        var withoutEvents: [UInt8]? = []
        do {
            for try await bytes in body {
                withoutEvents?.append(contentsOf: bytes)
                for event in try decoder.feed(bytes) {
                    withoutEvents = nil
                    let isLast = try assembler.feed(event)
                    if let piece = assembler.takeText() { onText(piece) }
                    if isLast { return try assembler.response() }
                }
            }
        } catch let error as ServerSentEventDecoder.TooLong {
            throw ModelError.malformedAnswer("\(error)")
        } catch let error as HTTPError {
            if case .connectionLost = error.kind { throw ModelError.endedEarly }
            throw error
        }
        if let whole = withoutEvents, whole.first == UInt8(ascii: "{") { return try fresh.response(whole) }
        return try assembler.response()
    }

    /// A failure that came with the status 200.
    private func inside(_ error: ModelError, _ attempt: Int, _ pause: Duration?) -> Failure {
        switch error {
        case .refused(let status, let message, _): refusal(status, message, attempt, pause)
        case .endedEarly, .emptyAnswer: Failure(error: error, isRetryable: true)
        default: Failure(error: error)
        }
    }

    private static func message(_ head: HTTPHead, _ body: [UInt8]) -> String {
        var message = AnswerText.errorMessage(body)
        // An API that knows the path answers with JSON, for example that there is no such model.
        if head.status == 404, (try? JSONValue(bytes: body)) == nil {
            message += " (is the address of the API right? Most end in /v1)"
        }
        return message
    }

    private func refusal(_ status: Int, _ message: String, _ attempt: Int, _ pause: Duration?) -> Failure {
        let error = ModelError.refused(
            status: status, message: apiKey?.redacted(message) ?? message, attempts: attempt)
        let mayPass: Bool = (ReportedError.wrongAnswers + [TokenLimit.fullCache]).contains { message.contains($0) }
        let isRetryable = error.isPassing && !error.isOutOfCredit || mayPass
        return Failure(error: error, isRetryable: isRetryable, retryAfter: pause)
    }
}

extension HTTPError {
    /// Whether the same request may succeed later.
    fileprivate var isWorthRetrying: Bool {
        switch kind {
        case .resolve, .connect, .timeout, .connectionLost, .overloaded: true
        case .badURL, .badHeader, .tls, .tooLarge, .tooManyRedirects, .protocolViolation, .cancelled, .closed: false
        }
    }
}
