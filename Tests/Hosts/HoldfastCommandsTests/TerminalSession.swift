import HoldfastProcess
import Testing

/// An interactive shell on a terminal of its own, as a user has it.
struct TerminalSession {
    private let script: ChildProcess
    private let input: PipeWriter
    private let output: PipeReader
    private var seen = ""

    private init() async throws {
        // Of util-linux: it gives the shell a terminal, and types there what it reads.
        var command = Command("script", ["-qec", "bash --norc --noprofile -i", "/dev/null"])
        command.environment = .inheritAnd(["TERM": "dumb", "PS1": "", "HISTFILE": ""])
        (command.input, command.output) = (.pipe, .pipe)
        command.error = .null
        script = try await ChildProcess.start(command)
        input = try #require(script.input)
        output = try #require(script.output)
    }

    /// Whatever `body` leaves running gets SIGHUP when the terminal goes away.
    static func run(_ body: (inout TerminalSession) async throws -> Void) async throws {
        var session = try await TerminalSession()
        defer { session.script.signal(.kill) }
        try await body(&session)
        try await session.type("exit\n")
        session.input.close()
    }

    /// Control-C is `\u{3}`, control-Z `\u{1A}`, control-backslash `\u{1C}`.
    func type(_ text: String) async throws { try await input.write(text) }

    /// Waits until the terminal shows `text`, and returns what it has shown since the last call. What is typed is shown
    /// too: a command had better write `an""swer`.
    @discardableResult
    mutating func shows(_ text: String) async throws -> String {
        while true {
            if let found = seen.firstRange(of: text) {
                defer { seen = String(seen[found.upperBound...]) }
                return String(seen[..<found.lowerBound])
            }
            let bytes = try #require(try await output.read(), "the terminal has gone; it showed \(seen)")
            seen += String(decoding: bytes, as: UTF8.self).replacing("\r", with: "")
        }
    }
}
