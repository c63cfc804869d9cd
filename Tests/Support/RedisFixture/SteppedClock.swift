import Foundation
import HoldfastProcess

/// The civil clock of servers that a test starts: `Tests/Support/ClockShim`, preloaded into redis-server.
public struct SteppedClock: Sendable {
    private let library: String
    private let step: String

    /// Compiles the shim.
    /// - Parameter directory: Where its files lie while the servers run.
    public init(in directory: String) async throws {
        library = directory + "/clock.so"
        step = directory + "/clock"
        let source = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .appending(path: "ClockShim/clock.c").path
        let compiler = try await ChildProcess.start(
            Command("gcc", ["-shared", "-fPIC", "-O2", "-o", library, source]))
        guard await compiler.wait().isSuccess else {
            throw FixtureError(description: "the shim needs gcc: run `make setup`")
        }
        try Data(count: 8).write(to: URL(filePath: step))
    }

    /// The variables of a server with this clock.
    public var environment: [String: String] { ["LD_PRELOAD": library, "CLOCK_SHIM": step] }

    /// Sets it as many seconds ahead of the machine's, at once.
    public func set(ahead seconds: Int64) throws {
        let bytes = withUnsafeBytes(of: seconds * 1_000_000_000) { Data($0) }
        let file = try FileHandle(forWritingTo: URL(filePath: step))
        try file.write(contentsOf: bytes)
        try file.close()
    }
}
