import HoldfastJobs
import HoldfastProcess

/// The exit statuses of a program that have a special meaning for its job.
package enum ProgramStatus {
    /// `EX_DATAERR` of sysexits.h: the job can never succeed, so it is not retried.
    package static let never: Int32 = 65
    /// `EX_TEMPFAIL`: run the job again after ``pause``, without using up a retry.
    package static let later: Int32 = 75
    /// The delay caused by ``later``.
    package static let pause: Duration = .seconds(30)

    /// - Throws: The failure that an end other than exit status 0 means, with the end of what the program wrote to
    ///   standard error.
    static func judge(_ ending: ProgramRun.Ending, of program: String) throws {
        if ending.status.isSuccess { return }
        let reason = failure(ending, of: program)
        switch ending.status {
        case .exited(never): throw PermanentFailure(reason, isRefusal: true)
        case .exited(later): throw RetryLater(after: pause, reason)
        default: throw ProgramFailure(description: reason)
        }
    }

    private static func failure(_ ending: ProgramRun.Ending, of program: String) -> String {
        let end: String
        switch ending.status {
        case .exited(let code): end = "ended with exit status \(code)"
        case .signalled: end = "was \(ending.status)"
        }
        var text = String(decoding: ending.error.bytes, as: UTF8.self)
        while text.last?.isWhitespace == true { text.removeLast() }
        if text.isEmpty { return "the program \(program) \(end), without a message on standard error" }
        return "the program \(program) \(end):\n\(ending.error.isCut ? "…" : "")\(text)"
    }
}

/// The failure of a program. The job is tried again if it has retries left.
package struct ProgramFailure: Error, Sendable, Hashable, CustomStringConvertible {
    package let description: String
}
