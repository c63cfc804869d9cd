import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import Testing

@testable import HoldfastCelery

/// Tests of the protocol that need no server.
@Suite struct CeleryProtocolTests {
    /// As Celery 5.7 stores them.
    @Test(
        arguments: [
            (#"{"status": "SUCCESS", "result": [1, null]}"#, .succeeded([1, nil])),
            (#"{"status": "STARTED", "result": {"pid": 7}}"#, nil), (#"{"status": "RETRY", "result": {}}"#, nil),
            (#"{"status": "PROGRESS", "result": {"done": 5}}"#, nil),
            (
                #"{"status": "FAILURE", "result": {"exc_type": "KeyError", "exc_message": ["a"]}}"#,
                .interrupted("the task ended with KeyError: a")
            ),
            (
                #"{"status": "FAILURE", "result": {"exc_type": "SoftTimeLimitExceeded", "exc_message": []}}"#,
                .interrupted("the task ended with SoftTimeLimitExceeded")
            ),
            (
                #"{"status": "REVOKED", "result": {"exc_type": "TaskRevokedError", "exc_message": ["expired"]}}"#,
                .failed("the task expired before a worker took it")
            ),
            (
                #"{"status": "REVOKED", "result": {"exc_type": "TaskRevokedError", "exc_message": ["revoked"]}}"#,
                .interrupted("the task was revoked, perhaps while it ran")
            ),
            (
                #"{"status": "REVOKED", "result": {"exc_type": "TaskRevokedError", "exc_message": ["terminated"]}}"#,
                .interrupted("the task was terminated while it ran")
            ),
            (
                #"{"status": "FAILURE", "result": {"exc_type": "WorkerLostError", "exc_message": ["signal 9"]}}"#,
                .interrupted("the task ended with WorkerLostError: signal 9")
            ),
            (#"{"status": "PROGRESS", "result": NaN}"#, nil),
            (#"{"status": "SUCCESS", "result": NaN}"#, .succeeded(#"{"status": "SUCCESS", "result": NaN}"#)),
            (
                "\u{4}pickle",
                .interrupted("its result is not JSON: set result_serializer = 'json' in the workers' configuration")
            ),
        ] as [(String, CeleryState.End?)])
    func states(_ text: String, _ expected: CeleryState.End?) {
        #expect(CeleryState(bytes: Array(text.utf8)).end == expected)
    }

    private let task = CeleryTask(
        id: "a", name: "b", queue: "c", keywords: [:], options: CeleryOptions(expires: .seconds(100)))

    @Test(arguments: [(0, 1), (10, 2), (1000, 200), (80_000, 600)])
    func looksLessOftenAtOlderTasks(_ age: Int64, _ pause: Int64) {
        let progress = CeleryProgress(sent: WallTime(microseconds: 0))
        let now = WallTime(microseconds: age * 1_000_000)
        #expect(CeleryVerdict(progress, of: task, now: now) == .wait(.seconds(pause)))
    }

    /// The model is told of a failure only if nothing was sent.
    @Test func errorsAndWhatWasSent() {
        func outcome(_ error: CeleryError, _ attempt: Int) -> ToolError.Outcome? {
            if case .failed(let error) = CeleryVerdict(error, attempt: attempt) { error.outcome } else { nil }
        }
        #expect(outcome(.unavailable("a"), 5) == nil)
        #expect(outcome(.unavailable("a"), 1000) == .unknown)
        #expect(outcome(.refused("a"), 1) == .notApplied)
        #expect(outcome(.refused("a"), 2) == .unknown)
        #expect(outcome(.noQueue("a"), 19) == nil)
        #expect(outcome(.noQueue("a"), 20) == .notApplied)
        #expect(outcome(.noResults("a"), 1) == .unknown)
        // A broker whose replica takes over will have a place for the task, and a busy one the result.
        let passing = [
            CeleryError(RedisError(.server, .answered, "READONLY You can't write against a replica."), isSent: false),
            CeleryError(RedisError(.server, .answered, "BUSY Redis is busy running a script."), isSent: true),
        ]
        #expect(passing.allSatisfy { outcome($0, 1) == nil })
        #expect(outcome(CeleryError(RedisError(.server, .answered, "NOPERM"), isSent: false), 1) == .notApplied)
        let late = WallTime(microseconds: 200_000 * 1_000_000)
        let verdict = CeleryVerdict(CeleryProgress(sent: WallTime(microseconds: 0)), of: task, now: late)
        guard case .failed(let error) = verdict else { return #expect(Bool(false), "\(verdict)") }
        #expect(error.outcome == .unknown)
    }

    @Test func addresses() throws {
        let address = try RabbitAddress(url: "amqps://us%40er:p%2Fw@[::1]/my%2Fhost")
        #expect((address.host, address.port, address.tls != nil) == ("::1", 5671, true))
        #expect((address.user, address.password, address.virtualHost) == ("us@er", "p/w", "my/host"))
        #expect(try RabbitAddress(url: "amqp://a//").virtualHost == "/")
        #expect(try RabbitAddress(url: "pyamqp://a").user == "guest")
    }

    @Test(arguments: [
        "amqp://u:secret@", "amqps://u:secret@a//?ssl_ca_certs=/nonexistent.pem",
        "amqps://u:secret@a//?ssl_cert_reqs=CERT_NONE", "amqp://u:secret@a;amqp://b", "amqp://u:sec/ret@a",
        "amqp://u:secret@a:99999",
    ])
    func wrongAddresses(_ url: String) {
        do {
            _ = try RabbitAddress(url: url)
            Issue.record("\(url) was accepted")
        } catch {
            #expect(!error.description.contains("sec"))
        }
    }
}
