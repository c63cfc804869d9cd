import Foundation
import HoldfastProcess
package import HoldfastRuntime

/// A new PostgreSQL server on this machine, for one test.
package struct TemporaryPostgres {
    private static let nobody: UInt32 = 65534
    private static let startLimit: Duration = .seconds(30)

    /// The words before a command of PostgreSQL, which refuses to run as root, as many CI jobs do.
    package static let asOrdinaryUser: [String] =
        getuid() == 0
        ? ["setpriv", "--reuid", "\(nobody)", "--regid", "\(nobody)", "--clear-groups", "--pdeathsig", "keep"] : []

    /// The folder of `initdb` and `postgres`.
    private let programs: String
    private let directory: String
    private let runtime: any Runtime

    private var log: String { directory + "/log" }

    package static var isInstalled: Bool { (try? findPrograms()) != nil }

    /// Runs `body` with the server's URL. Afterwards the server has ended, and its data is gone.
    /// - Parameter programs: The folder of the server's programs. Nil finds those of the machine.
    package static func with<Value>(
        programs: String? = nil, runtime: any Runtime = LiveRuntime(), _ body: (String) async throws -> Value
    ) async throws -> Value {
        let directory: String = FileManager.default.temporaryDirectory.path + "/holdfast-" + runtime.randomHex(bytes: 8)
        let server = TemporaryPostgres(programs: try programs ?? findPrograms(), directory: directory, runtime: runtime)
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let password: String = runtime.randomHex(bytes: 16)
        try await server.initialize(password: password)
        let port: Int = try FreePort.choose(avoiding: [], runtime: runtime)
        let process: ChildProcess = try await ChildProcess.start(
            server.command(
                "postgres",
                ["-D", "data", "-F", "-h", "127.0.0.1", "-p", "\(port)", "-k", "", "-N", "300"]))
        let result: Result<Value, any Error>
        do {
            try await server.awaitStart(of: process, port: port)
            result = .success(try await body("postgresql://verify:\(password)@127.0.0.1:\(port)/postgres"))
        } catch { result = .failure(error) }
        // This is PostgreSQL's fast shutdown.
        process.signal(.interrupt)
        _ = await process.wait()
        return try result.get()
    }

    /// Debian keeps the server's programs out of `PATH`.
    private static func findPrograms() throws(ClusterError) -> String {
        if let path = try? Executable.find("initdb") {
            return URL(fileURLWithPath: path).resolvingSymlinksInPath().deletingLastPathComponent().path
        }
        let versions: [String] = (try? FileManager.default.contentsOfDirectory(atPath: "/usr/lib/postgresql")) ?? []
        let folders: [String] = versions.compactMap { Int($0) }.sorted().map { "/usr/lib/postgresql/\($0)/bin" }
        guard let folder = folders.last(where: { FileManager.default.isExecutableFile(atPath: $0 + "/initdb") }) else {
            throw .didNotStart(
                member: "PostgreSQL", reason: "there is no initdb here: install the server, or give the URL of one",
                log: "")
        }
        return folder
    }

    private func initialize(password: String) async throws {
        try password.write(toFile: directory + "/password", atomically: false, encoding: .utf8)
        if getuid() == 0 {
            for path in [directory, directory + "/password"] { chown(path, Self.nobody, Self.nobody) }
        }
        let arguments: [String] = [
            "-D", "data", "-U", "verify", "-A", "scram-sha-256", "--pwfile=password", "-E", "UTF8", "--no-locale",
            "--no-sync",
        ]
        guard await (try ChildProcess.start(command("initdb", arguments))).wait().isSuccess else {
            throw failure("initdb has failed")
        }
    }

    private func awaitStart(of server: ChildProcess, port: Int) async throws {
        let deadline: Instant = runtime.now.advanced(by: Self.startLimit)
        let check: Command = command("pg_isready", ["-q", "-h", "127.0.0.1", "-p", "\(port)", "-U", "verify"])
        while await !(try ChildProcess.start(check)).wait().isSuccess {
            guard server.isRunning, runtime.now < deadline else {
                throw failure("it takes no connections")
            }
            try await runtime.sleep(for: .milliseconds(50))
        }
    }

    private func failure(_ reason: String) -> ClusterError {
        let lines = String(decoding: FileManager.default.contents(atPath: log) ?? Data(), as: UTF8.self)
        return .didNotStart(
            member: "PostgreSQL", reason: reason, log: lines.split(separator: "\n").suffix(5).joined(separator: "\n"))
    }

    private func command(_ program: String, _ arguments: [String]) -> Command {
        let words: [String] = Self.asOrdinaryUser + ["\(programs)/\(program)"] + arguments
        var command: Command = Command(words[0], Array(words.dropFirst()))
        command.directory = directory
        command.output = .null
        command.error = .file(log)
        // Control-C is for the run, which then stops the server.
        command.grouping = .ownGroup
        return command
    }
}
