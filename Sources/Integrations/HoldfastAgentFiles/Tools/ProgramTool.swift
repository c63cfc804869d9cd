import HoldfastAgents
import HoldfastLocks
import HoldfastPrograms
import HoldfastProcess
import HoldfastRuntime

/// A tool that runs a program for each call.
struct ProgramTool: Sendable {
    let name: String
    let timeLimit: Duration
    let program: ProgramCall
    /// Whether it looks up the effect of a job, and so needs the id and the key that the job had.
    var looksUpJob: Bool = false

    @Sendable func call(_ arguments: JSONValue, _ context: ToolContext) async throws -> JSONValue {
        switch try await ending(arguments, context) {
        case .succeeded(let output):
            let text = (try? String(given: output)) ?? String(decoding: output, as: UTF8.self)
            if text.allSatisfy(\.isWhitespace) { return .null }
            // The call had its effect, whatever the program wrote.
            return ResultSource.result(text)
        case .refused(let reason): throw ToolError.refused(reason)
        case .later(let pause, let reason):
            throw Postponement.of(context, after: pause, because: reason, program.runtime)
        }
    }

    private func ending(_ arguments: JSONValue, _ context: ToolContext) async throws -> ProgramCall.Ending {
        do {
            return try await program.run(keywords: arguments.text, variables: variables(context))
        } catch let error as ProcessError where error.isBeforeStart {
            throw ToolError.refused(error.description)
        }
    }

    private func variables(_ context: ToolContext) -> [String: String] {
        var variables = [
            "HOLDFAST_JOB_FUNCTION": name, "HOLDFAST_JOB_ID": context.runID,
            "HOLDFAST_JOB_ATTEMPT": "\(context.attempt)", "HOLDFAST_JOB_IDEMPOTENCY_KEY": context.idempotencyKey,
            "HOLDFAST_JOB_DEADLINE": "\(program.runtime.wallTime.advanced(by: timeLimit).microseconds / 1_000_000)",
        ]
        if looksUpJob {
            variables["HOLDFAST_JOB_ID"] = context.workName
            variables["HOLDFAST_JOB_IDEMPOTENCY_KEY"] = "\(context.workName):run"
        }
        for (name, value) in context.values.all { variables["HOLDFAST_CONTEXT_\(name.uppercased())"] = value }
        if let lease = context.lease {
            variables["HOLDFAST_LOCK_NAME"] = lease.names.map(\.text).joined(separator: "\n")
            variables["HOLDFAST_LOCK_TOKEN"] = "\(lease.token)"
        }
        return variables
    }
}

extension ProcessError {
    /// Whether the program has certainly not run.
    fileprivate var isBeforeStart: Bool {
        switch self {
        case .executableNotFound, .notExecutable, .directory, .nulByte: true
        case .stream, .system, .closedPipe, .tooMuchOutput: false
        }
    }
}
