import Foundation
import HoldfastProcess
import RedisFixture
import TestWorld
import Testing

/// A RabbitMQ of the tests' own: in a new directory, on free ports of the loopback interface, gone with them.
struct RabbitMQServer: Sendable {
    let port: Int
    /// Speaks TLS, with the certificate `server` of ``Certificates``.
    let securePort: Int
    /// The PEM file of the authority that signed it.
    let authority: String

    var url: String { "amqp://guest:guest@127.0.0.1:\(port)//" }
    var secureURL: String { "amqps://guest:guest@127.0.0.1:\(securePort)//" }

    static func with<Value: Sendable>(_ body: (RabbitMQServer) async throws -> Value) async throws -> Value {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        let (port, securePort, names) = (try freePort(), try freePort(), try freePort())
        // The name server of Erlang's nodes, without which RabbitMQ would start one that stays.
        var epmd = Command("epmd", ["-port", "\(names)", "-address", "127.0.0.1"])
        var broker = Command("/usr/lib/rabbitmq/bin/rabbitmq-server")
        let (log, place) = (directory.path + "/log", directory.path)
        try "[].".write(toFile: place + "/plugins", atomically: true, encoding: .utf8)
        try await Certificates.make(in: place)
        try """
        listeners.ssl.1 = 127.0.0.1:\(securePort)
        ssl_options.cacertfile = \(place)/ca.pem
        ssl_options.certfile = \(place)/server.pem
        ssl_options.keyfile = \(place)/server.key
        """.write(toFile: place + "/rabbitmq.conf", atomically: true, encoding: .utf8)
        broker.environment = .only([
            "HOME": place, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8",
            "ERL_EPMD_PORT": "\(names)", "RABBITMQ_NODENAME": "holdfast-\(port)@localhost",
            "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1", "RABBITMQ_NODE_PORT": "\(port)",
            "RABBITMQ_DIST_PORT": "\(try freePort())", "RABBITMQ_MNESIA_BASE": place + "/data",
            "RABBITMQ_LOG_BASE": place, "RABBITMQ_LOGS": "-", "RABBITMQ_ENABLED_PLUGINS_FILE": place + "/plugins",
            "RABBITMQ_CONFIG_FILE": place + "/rabbitmq.conf", "RABBITMQ_CONF_ENV_FILE": "/dev/null",
            "RABBITMQ_PID_FILE": place + "/pid",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1} +S 1:1",
            // The script becomes the server then, instead of its parent.
            "RUNNING_UNDER_SYSTEMD": "true",
        ])
        (epmd.output, epmd.error) = (.null, .null)
        (broker.output, broker.error) = (.file(log), .file(log))
        let processes = [try await ChildProcess.start(epmd), try await ChildProcess.start(broker)]
        let result: Result<Value, any Error>
        do {
            try await processes[1].untilItWrites("Server startup complete", into: log)
            result = .success(
                try await body(
                    RabbitMQServer(port: port, securePort: securePort, authority: place + "/ca.pem")))
        } catch {
            result = .failure(error)
        }
        for process in processes.reversed() {
            process.signal(.kill)
            _ = await process.wait()
        }
        return try result.get()
    }
}

/// Runs the tests of a suite beside one RabbitMQ, which takes some seconds to start.
struct RabbitMQTrait: SuiteTrait, TestScoping {
    @TaskLocal static var server: RabbitMQServer?

    func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        try await RabbitMQServer.with { server in try await Self.$server.withValue(server) { try await function() } }
    }
}
