import HoldfastAgents
import HoldfastProcess
import HoldfastRuntime
import HoldfastWorkflows

/// A process that has imported the application once, and executes one call after the other.
struct WarmProcess: Sendable {
    /// The process has ended, or has broken the protocol.
    struct Broken: Error {
        var reason: String?
    }

    let child: ChildProcess
    /// What it said at its start: its version and its tools.
    private(set) var greeting: Fields = Fields(.null)
    private(set) var calls: Int = 0
    /// Its resident bytes after the last call, if it was asked. It measures them, since `child` may be a wrapper.
    private(set) var memory: Int = 0
    /// Set once it was told to end.
    var endsBy: Instant?
    private var splitter: LineSplitter = LineSplitter(limit: Fields.longestMessage)
    private var lines: ArraySlice<[UInt8]> = []

    init(_ child: ChildProcess) { self.child = child }

    /// Waits until the process has imported its modules.
    mutating func greet() async throws {
        greeting = try await receive()
        try greeting.checkVersion(of: greeting["client"]?.string ?? "the Python package")
        if let failure = greeting["error"]?["message"]?.string { throw BridgeError(.failed, failure) }
    }

    /// - Parameter serve: Replies to the requests that the function makes meanwhile.
    /// - Returns: the answer.
    mutating func call(_ event: JSONValue, serve: (Fields) async throws -> JSONValue) async throws -> Fields {
        try await send(event)
        while true {
            let message: Fields = try await receive()
            if message["op"] == "answer" {
                (calls, memory) = (calls + 1, Int(message["memory"]?.integer ?? 0))
                return message
            }
            let reply: JSONValue
            do { reply = ["ok": try await serve(message)] } catch { reply = ["error": BridgeError(error).json] }
            try await send(reply)
        }
    }

    private func send(_ message: JSONValue) async throws {
        do { try await child.input?.write(message.line) } catch is ProcessError { throw Broken() }
    }

    private mutating func receive() async throws -> Fields {
        while true {
            if let line = lines.popFirst() {
                do { return try Fields(line: line) } catch {
                    let text: String = String(decoding: line.prefix(80), as: UTF8.self)
                    throw Broken(reason: "wrote something that is no message: \(text)")
                }
            }
            guard let bytes = try await child.output?.read() else { throw Broken() }
            do { lines = try splitter.feed(bytes)[...] } catch { throw Broken(reason: "wrote too much: \(error)") }
        }
    }
}
