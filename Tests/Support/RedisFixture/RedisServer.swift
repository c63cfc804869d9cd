import Foundation
import HoldfastCluster
public import HoldfastProcess
public import HoldfastRedis
import TestWorld

/// A redis-server of a test's own: in a new directory, on a free port, gone with the test.
public final class RedisServer: Sendable {
    public let directory: String
    public let port: Int
    private let arguments: [String]
    private let environment: [String: String]
    private let process = Current()

    /// The server process of the moment; a restart brings another.
    private actor Current {
        var child: ChildProcess?
        func set(_ child: ChildProcess?) { self.child = child }
    }

    /// - Parameter tls: Whether `port` speaks TLS.
    /// - Parameter leading: The arguments that must come first.
    private init(
        directory: String, port: Int, tls: Bool, leading: [String], arguments: [String], environment: [String: String]
    ) {
        self.environment = environment
        self.directory = directory
        self.port = port
        self.arguments =
            leading + (tls ? ["--port", "0", "--tls-port", "\(port)"] : ["--port", "\(port)"])
            + [
                "--bind", "127.0.0.1", "--dir", directory, "--save", "", "--appendonly", "no",
                "--unixsocket", directory + "/redis.sock", "--logfile", directory + "/redis.log",
            ] + arguments
    }

    public var socketPath: String { directory + "/redis.sock" }
    public var address: RedisAddress { .tcp(host: "127.0.0.1", port: port) }

    /// No load outlasts its timeouts. It accepts that the server has no append-only file.
    public var configuration: RedisConfiguration {
        var configuration = RedisConfiguration(address: address)
        configuration.acceptsCrash = true
        configuration.maximumBackoff = .milliseconds(200)
        (configuration.connectTimeout, configuration.commandTimeout) = (.seconds(60), .seconds(60))
        return configuration
    }

    /// Starts a server, lends it to `body` and removes every trace of it.
    /// - Parameters:
    ///   - sentinel: The lines of a Sentinel's configuration file; nil for an ordinary server.
    ///   - environment: Variables of the server on top of this process' own.
    public static func with<Result: Sendable>(
        tls: Bool = false, in directory: String? = nil, _ arguments: [String] = [],
        sentinel: [String]? = nil, environment: [String: String] = [:], isolation: isolated (any Actor)? = #isolation,
        _ body: (RedisServer) async throws -> Result
    ) async throws -> Result {
        let root = try directory ?? TemporaryDirectory().path
        let place = directory ?? root + "/store/data"
        if directory == nil {
            // The layout of a local cluster, so that runs can have secrets.
            try FileManager.default.createDirectory(atPath: place, withIntermediateDirectories: true)
            try Data(String(repeating: "5a", count: 32).utf8).write(to: URL(filePath: root + "/secrets.key"))
        }
        try sentinel?.joined(separator: "\n").write(toFile: place + "/sentinel.conf", atomically: true, encoding: .utf8)
        let server = RedisServer(
            directory: place, port: try freePort(), tls: tls,
            leading: sentinel == nil ? [] : [place + "/sentinel.conf", "--sentinel"], arguments: arguments,
            environment: environment)
        let outcome: Swift.Result<Result, any Error>
        do {
            try await server.start()
            outcome = .success(try await body(server))
        } catch {
            outcome = .failure(error)
        }
        await server.kill()
        try? FileManager.default.removeItem(atPath: root)
        return try outcome.get()
    }

    /// Starts the process and returns when it accepts connections.
    public func start() async throws {
        try? FileManager.default.removeItem(atPath: socketPath)
        var command = Command(try ServerBinary.find(), arguments)
        command.output = .null
        command.error = .null
        if !environment.isEmpty { command.environment = .inheritAnd(environment) }
        let child = try await ChildProcess.start(command)
        await process.set(child)
        // The log says when it is ready, once for the port and once for the socket.
        let (line, count) = arguments.contains("--sentinel") ? ("+monitor", 1) : ("eady to accept connections", 2)
        try await child.untilItWrites(
            line, count: count * (starts.value + 1), into: directory + "/redis.log")
        starts.increment()
    }

    private let starts = Counter()

    public func kill() async {
        guard let child = await process.child else { return }
        _ = child.signal(.kill)
        _ = await child.wait()
        await process.set(nil)
    }

    public func signal(_ signal: Signal) async { _ = await process.child?.signal(signal) }

    public func restart() async throws {
        await kill()
        try await start()
    }
}

public struct FixtureError: Error, CustomStringConvertible {
    public let description: String

    public init(description: String) { self.description = description }
}
