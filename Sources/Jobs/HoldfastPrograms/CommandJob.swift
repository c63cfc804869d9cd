package import HoldfastJobs
import HoldfastProcess

/// The built-in job that runs a command. Its arguments are the command's name and arguments.
package struct CommandJob: Sendable {
    package static let function = "holdfast.command"
    /// The maximum size of the result in bytes: the last part of the command's output.
    package static let outputBytes = 64 << 10

    /// What a command that succeeded leaves behind.
    struct Report: Encodable, Sendable {
        var status: Int32
        var output: String
        /// Whether only the end of the output is here.
        var truncated: Bool
    }

    let words: [String]
    let killAfter: Duration

    /// Refuses the jobs of ``function`` with a message that says what to do, for workers that may not run commands.
    ///
    /// - Precondition: ``function`` has no handler yet.
    package static func registerRefusal(in handlers: inout HandlerRegistry) {
        handlers.register(function) { (_: [String], _: JobContext) in
            throw UnsuitedWorker(
                "this worker runs no commands: start it with --allow-commands. Then whoever can write to the queue can "
                    + "run anything as the worker's user")
        }
    }

    func run(_ context: JobContext, _ guardian: GroupGuard) async throws -> Report {
        guard let program = words.first, !program.isEmpty else {
            throw PermanentFailure("\(Self.function) takes a command and its arguments")
        }
        var command = Command(program, Array(words.dropFirst()))
        command.environment = WorkerSecrets.forProgram(adding: JobVariables.variables(context))
        let run = ProgramRun(
            command: command, input: [], output: .tail(limit: Self.outputBytes), killAfter: killAfter,
            guardian: guardian, runtime: context.runtime)
        let ending: ProgramRun.Ending
        do { ending = try await run.run() } catch let error as ProcessError {
            switch error {
            case .executableNotFound, .notExecutable, .nulByte: throw PermanentFailure(error.description)
            default: throw error
            }
        }
        try ProgramStatus.judge(ending, of: program)
        return Report(
            status: 0, output: String(decoding: ending.output.bytes, as: UTF8.self), truncated: ending.output.isCut)
    }
}
