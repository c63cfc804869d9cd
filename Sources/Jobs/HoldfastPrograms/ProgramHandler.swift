import Foundation
import HoldfastJSON
package import HoldfastJobs
import HoldfastProcess
import HoldfastRuntime

/// Runs a program for each job of a function, so that you can write job handlers in any language.
///
/// - Standard input: `{"args": […], "kwargs": {…}}`, followed by the end of the input. The program may ignore it.
/// - Standard output: the result as JSON, at most `JobPayload.maximumBytes`. No output means null.
/// - Exit status: 0 for success, ``ProgramStatus/never``, ``ProgramStatus/later``, and any other value for a failure.
///   The last part of standard error is recorded as the reason.
/// - Environment: the worker's variables, and `HOLDFAST_JOB_ID`, `_FUNCTION`, `_QUEUE`, `_EXECUTION`, `_ATTEMPT` (1 for
///   the first), `_CRASHES`, `_TOKEN`, `_IDEMPOTENCY_KEY`, `_DEADLINE` (Unix seconds; not set if the job has no time
///   limit), and `HOLDFAST_WORKER`.
///
/// The program runs in its own process group, without a terminal. The group gets SIGTERM, and SIGKILL after
/// ``killAfter``, if the time limit is over, the job is stopped, the lease is lost or the worker gives up. When the
/// program ends, remaining processes of the group are killed. The group is also killed when the worker dies.
package struct ProgramHandler: Sendable {
    /// The program and its fixed arguments. The command line is split into words as by a shell; see ``init(_:)``.
    package let words: [String]
    package var directory: String?
    /// How long the program may take to end after SIGTERM.
    package var killAfter: Duration = .seconds(5)

    /// - Parameter commandLine: Words separated by white space. Quotes and backslashes work as in a shell. Variables,
    ///   pipes and wildcards are not supported.
    /// - Throws: `JobsError` with `invalid` for an empty line or an open quote; `ProcessError` when the program does
    ///   not exist.
    package init(_ commandLine: String) throws {
        words = try CommandWords.split(commandLine)
        guard let program = words.first else { throw JobsError(.invalid, "the name of the program is missing") }
        _ = try Executable.find(program)
    }

    func run(_ payload: JobPayload, _ context: JobContext, _ guardian: GroupGuard) async throws -> [UInt8]? {
        let call = try payload.call()
        var command = Command(words[0], Array(words.dropFirst()))
        command.environment = WorkerSecrets.forProgram(adding: JobVariables.variables(context))
        command.directory = directory
        let run = ProgramRun(
            command: command,
            input: Array(#"{"args": "#.utf8) + call.arguments + Array(#", "kwargs": "#.utf8)
                + readable(call.keywords, context) + Array("}\n".utf8),
            output: .whole(limit: JobPayload.maximumBytes), killAfter: killAfter, guardian: guardian,
            runtime: context.runtime)
        let ending: ProgramRun.Ending
        do { ending = try await run.run() } catch ProcessError.tooMuchOutput(let limit) {
            throw PermanentFailure("the program \(words[0]) wrote more than the \(limit) bytes that a result may take")
        }
        try ProgramStatus.judge(ending, of: words[0])
        return try result(ending.output.bytes)
    }

    /// A callback's call has the outcome as RQ stores it, encoded or compressed. Programs also get it as `result` and
    /// `failure`.
    private func readable(_ keywords: [UInt8], _ context: JobContext) -> [UInt8] {
        guard context.queue.isForCallbacks,
            let call = try? JSONDecoder().decode(CallbackCall.self, from: Data(keywords)),
            let failure = try? JSONEncoder().encode(call.failure)
        else { return keywords }
        return keywords.dropLast() + Array(#", "result": "#.utf8) + (call.returnValue ?? Array("null".utf8))
            + Array(#", "failure": "#.utf8) + failure + Array("}".utf8)
    }

    private func result(_ written: [UInt8]) throws -> [UInt8]? {
        do {
            // Programs on .NET may write a byte-order mark, which Python would not read in a result.
            let text = try String(given: written).trimmingCharacters(in: .whitespacesAndNewlines)
            if text.isEmpty { return nil }
            try JobPayload.checkDepth(of: text, as: "the output of the program \(words[0])")
            // Foundation accepts texts that Python does not read, such as `{"a": 1,}`.
            try JSONSyntax.check(text)
            let value = try JSONSerialization.jsonObject(with: Data(text.utf8), options: .fragmentsAllowed)
            return value is NSNull ? nil : Array(text.utf8)
        } catch let error as JobsError {
            throw PermanentFailure(error.message)
        } catch {
            let head = String(decoding: written.prefix(80), as: UTF8.self).trimmingCharacters(in: .newlines)
            let place = (error as? TextError).map { " (\($0))" } ?? ""
            throw PermanentFailure("the program \(words[0]) succeeded, but its output is not JSON: \(head)\(place)")
        }
    }
}

/// Runs the programs of one worker.
package final class ProgramHandlers: Sendable {
    private let guardian = GroupGuard()

    package init() {}

    /// - Precondition: `function` has no handler yet.
    package func register(_ program: ProgramHandler, for function: String, in handlers: inout HandlerRegistry) {
        handlers.registerForeign(function) { [guardian] payload, context in
            try await program.run(payload, context, guardian)
        }
    }

    /// Lets jobs run any command as this user. Whoever can write to the queue can then do everything that this user can
    /// do.
    ///
    /// - Precondition: ``CommandJob/function`` has no handler yet.
    package func registerCommands(in handlers: inout HandlerRegistry, killAfter: Duration = .seconds(5)) {
        handlers.register(CommandJob.function) { [guardian] (words: [String], context: JobContext) in
            try await CommandJob(words: words, killAfter: killAfter).run(context, guardian)
        }
    }
}
