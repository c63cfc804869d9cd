import Checkout
import Foundation
import HoldfastProcess
import HoldfastRuntime
import RedisFixture
import TestWorld
import Testing

/// Python's real Celery with a worker, which `make test-slow` installs (scripts/venv.sh celery).
struct CeleryPeer: Sendable {
    /// The way of tasks and results.
    enum Route: Sendable { case redis, rabbitMQ, rabbitMQAndRedis }

    let broker: String
    let results: String
    /// The PEM file with the authority of RabbitMQ's certificate. Celery does not read it from the URL.
    private var authority = ""
    private var environment = Self.environment
    private var keyPrefix = ""
    private let folder: String

    var variables: [String: String] { ["BROKER": broker, "RESULTS": results] }

    /// The broker's URL for Holdfast.
    var url: String { authority.isEmpty ? broker : "\(broker)?ssl_ca_certs=\(authority)" }

    private init(broker: String, results: String, folder: String) {
        (self.broker, self.results, self.folder) = (broker, results, folder)
    }

    /// The ids of the tasks that had an effect, one for each time.
    var effects: [String] {
        let text = (try? String(contentsOfFile: folder + "/effects", encoding: .utf8)) ?? ""
        return text.split(separator: "\n").map(String.init)
    }

    private static let tasks = """
        import os, ssl, time
        from celery import Celery

        app = Celery("tasks", broker=os.environ["BROKER"], backend=os.environ["RESULTS"])
        if os.environ["AUTHORITY"]:
            app.conf.broker_use_ssl = {"ca_certs": os.environ["AUTHORITY"], "cert_reqs": ssl.CERT_REQUIRED}
        if prefix := os.environ["KEY_PREFIX"]:
            app.conf.broker_transport_options = app.conf.result_backend_transport_options = {"global_keyprefix": prefix}

        @app.task(bind=True, name="billing.send_invoice", ignore_result=True)
        def send_invoice(self, order):
            with open("effects", "a") as effects:
                effects.write(self.request.id + "\\n")
            return {"order": order, "limit": self.request.timelimit[0]}

        class Refused(Exception):
            pass

        @app.task(name="billing.refuse")
        def refuse(cents):
            raise Refused("too much", cents)

        @app.task(bind=True, name="billing.retry")
        def retry(self):
            if self.request.retries == 0:
                raise self.retry(countdown=0.1, exc=OSError("busy"))
            return "the second time"

        @app.task(name="billing.sleep")
        def sleep():
            time.sleep(600)
        """

    /// Runs `body` beside a worker of the queue `mail`.
    static func with(_ route: Route, _ body: @escaping @Sendable (CeleryPeer) async throws -> Void) async throws {
        try await RedisServer.with { redis in
            let folder = try TemporaryDirectory()
            defer { folder.remove() }
            let url = "redis://127.0.0.1:\(redis.port)/1"
            let peer: CeleryPeer
            if route == .redis {
                peer = CeleryPeer(broker: url, results: url, folder: folder.path)
            } else {
                let server = try #require(RabbitMQTrait.server)
                peer = CeleryPeer(
                    broker: server.url, results: route == .rabbitMQ ? "rpc://" : url, folder: folder.path)
            }
            try await peer.work(body)
        }
    }

    /// The same through Redis, with a `global_keyprefix`.
    /// - Parameter isOldest: Whether the worker is one of Celery 5.4.
    static func with(
        keyPrefix: String, isOldest: Bool, _ body: @escaping @Sendable (CeleryPeer) async throws -> Void
    ) async throws {
        try await RedisServer.with { redis in
            let folder = try TemporaryDirectory()
            defer { folder.remove() }
            let url = "redis://127.0.0.1:\(redis.port)/1"
            var peer = CeleryPeer(broker: url, results: url, folder: folder.path)
            peer.keyPrefix = keyPrefix
            if isOldest { peer.environment += "-5.4" }
            try await peer.work(body)
        }
    }

    /// The same through TLS, with certificates that the system does not trust.
    static func withTLS(_ route: Route, _ body: @escaping @Sendable (CeleryPeer) async throws -> Void) async throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        if route == .rabbitMQ {
            let server = try #require(RabbitMQTrait.server)
            var peer = CeleryPeer(broker: server.secureURL, results: "rpc://", folder: folder.path)
            peer.authority = server.authority
            return try await peer.work(body)
        }
        let certificates = try TemporaryDirectory().path
        try await Certificates.make(in: certificates)
        let arguments = Certificates.redisArguments(in: certificates)
        try await RedisServer.with(tls: true, in: certificates, arguments) { redis in
            let options = "ssl_cert_reqs=CERT_REQUIRED&ssl_ca_certs=\(certificates)/ca.pem"
            let url = "rediss://127.0.0.1:\(redis.port)/1?\(options)"
            try await CeleryPeer(broker: url, results: url, folder: folder.path).work(body)
        }
    }

    /// The folder of Python with Celery.
    static let environment =
        ProcessInfo.processInfo.environment["HOLDFAST_CELERY_VENV"]
        ?? Checkout.root.appending(path: ".build/celery-venv").path

    private func work(_ body: @Sendable (CeleryPeer) async throws -> Void) async throws {
        try Self.tasks.write(toFile: folder + "/tasks.py", atomically: true, encoding: .utf8)
        var command = Command(
            environment + "/bin/celery",
            ["-A", "tasks", "worker", "-Q", "mail", "-c", "2", "-l", "info"]
                + ["gossip", "mingle", "heartbeat"].map { "--without-\($0)" })
        command.directory = folder
        command.environment = .inheritAnd(variables.merging(["AUTHORITY": authority, "KEY_PREFIX": keyPrefix]) { $1 })
        command.grouping = .ownGroup
        let log = folder + "/log"
        (command.output, command.error) = (.file(log), .file(log))
        let worker = try await ChildProcess.start(command)
        let result: Result<Void, any Error>
        do {
            try await worker.untilItWrites(" ready.", into: log)
            result = .success(try await body(self))
        } catch {
            // A time limit alone does not say whether the worker was ready, or has got the task.
            print("Celery's log:\n\((try? String(contentsOfFile: log, encoding: .utf8)) ?? "")")
            result = .failure(error)
        }
        worker.killGroup()
        _ = await worker.wait()
        try result.get()
    }
}
