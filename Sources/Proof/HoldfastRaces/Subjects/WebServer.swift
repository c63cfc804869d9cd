import HoldfastProcess
import HoldfastRuntime
import NIOCore
import NIOPosix

/// The application's server, to which the callers send their requests.
actor WebServer {
    private static let host: String = "127.0.0.1"

    /// They tell the server where to listen, and the other commands where to find it.
    nonisolated let variables: [String: String]
    private let port: Int
    private let command: Command
    private let timeout: Duration
    private let runtime: any Runtime
    private let guardian: GroupGuard = .init()
    private var running: (process: ChildProcess, log: Task<[UInt8], any Error>)?

    init(_ line: String, on servers: RaceServers, timeout: Duration) async throws {
        let probe = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: Self.host, port: 0).get()
        let port = probe.localAddress?.port ?? 0
        try await probe.close()
        let variables = ["PORT": "\(port)", "SERVER_URL": "http://\(Self.host):\(port)"]
        var command = Command("sh", ["-c", line])
        command.environment = .inheritAnd(servers.shared.environment.merging(variables) { $1 })
        command.output = .null
        command.error = .pipe
        self.port = port
        self.variables = variables
        self.command = command
        self.timeout = timeout
        runtime = servers.runtime
    }

    /// Returns when the server accepts connections.
    func start() async throws {
        let process = try await guardian.start(command)
        let log = Task {  // tidy:allow seam because the server outlives this call, and stop() waits for the task
            try await CommandSubject.end(of: process.error)
        }
        running = (process, log)
        let deadline = runtime.now.advanced(by: timeout)
        while await !isListening() {
            try await requireRunning()
            guard runtime.now < deadline else {
                throw RaceError("the server did not listen within the timeout: let it listen on \(Self.host) at $PORT")
            }
            try await runtime.sleep(for: .milliseconds(20))
        }
    }

    func requireRunning() async throws {
        guard let running, let status = running.process.exitStatus else { return }
        running.process.killGroup(.kill)
        // A daemon that has left the group would keep the log open.
        let log = await runtime.race(until: runtime.now.advanced(by: .seconds(1))) {
            await withTaskCancellationHandler {
                try? await running.log.value
            } onCancel: {
                running.log.cancel()
            }
        }
        let last = CommandSubject.text(log.value ?? []).split(whereSeparator: \.isNewline).last
        throw RaceError(
            "the server has ended (\(status)), and must stay in the foreground" + (last.map { ": \($0)" } ?? ""))
    }

    func stop() async {
        guard let running = running.take() else { return }
        running.process.killGroup(.kill)
        _ = await running.process.wait()
        await guardian.release(running.process)
        running.process.releaseGroup()
        running.log.cancel()
        _ = await running.log.result
        // The shell can end before its children, whose port would be taken for that of the next server.
        let deadline = runtime.now.advanced(by: .seconds(2))
        while runtime.now < deadline, await isListening() { try? await runtime.sleep(for: .milliseconds(20)) }
    }

    private func isListening() async -> Bool {
        let connection = try? await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: Self.host, port: port).get()
        try? await connection?.close()
        return connection != nil
    }
}
