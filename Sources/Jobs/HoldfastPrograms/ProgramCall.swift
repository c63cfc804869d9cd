package import HoldfastJobs
package import HoldfastProcess
package import HoldfastRuntime

/// Runs a program for a call that is no job, by the contract of ``ProgramHandler``: the same program can do both.
package struct ProgramCall: Sendable {
    /// The program and its fixed arguments.
    package var words: [String]
    package var directory: String
    package var killAfter: Duration = .seconds(5)
    package let guardian: GroupGuard
    package let runtime: any Runtime

    package init(_ words: [String], directory: String, guardian: GroupGuard, runtime: any Runtime) {
        precondition(!words.isEmpty, "a command has a program")
        self.words = words
        self.directory = directory
        self.guardian = guardian
        self.runtime = runtime
    }

    /// The words of a command line, as ``ProgramHandler/init(_:)`` reads them.
    package static func words(_ line: String) throws(JobsError) -> [String] { try CommandWords.split(line) }

    package enum Ending: Sendable {
        /// What it wrote to standard output.
        case succeeded([UInt8])
        /// The exit status said that the call can never succeed.
        case refused(String)
        /// The exit status asked for another try after this pause.
        case later(Duration, String)
    }

    /// - Parameters:
    ///   - keywords: A JSON object.
    ///   - variables: On top of the environment of this process.
    /// - Throws: ``ProgramFailure`` for any other exit status; `ProcessError`; `CancellationError`.
    package func run(keywords: String, variables: [String: String]) async throws -> Ending {
        var command = Command(words[0], Array(words.dropFirst()))
        command.environment = WorkerSecrets.forProgram(adding: variables)
        command.directory = directory
        let run = ProgramRun(
            command: command, input: Array(#"{"args": [], "kwargs": "#.utf8) + Array(keywords.utf8) + Array("}\n".utf8),
            output: .whole(limit: JobPayload.maximumBytes), killAfter: killAfter, guardian: guardian, runtime: runtime)
        let ending = try await run.run()
        do {
            try ProgramStatus.judge(ending, of: words[0])
            return .succeeded(ending.output.bytes)
        } catch let error as PermanentFailure {
            return .refused(error.description)
        } catch let error as RetryLater {
            return .later(error.pause, error.description)
        }
    }
}
