/// The name and the arguments of a type of job. A worker registers it with a closure, which can capture what the work
/// needs. A ``Job`` does its work itself.
///
///     handlers.register(Welcome.self) { job, context in try await mailer.send(to: job.address) }
public protocol JobCall: Codable, Sendable {
    // With a fixed type, Swift would take the default in place of options of another type, and say nothing.
    associatedtype DeclaredOptions = JobOptions

    /// The function's name in RQ, such as `images.resize`.
    static var name: String { get }

    /// The default options for enqueueing this type, as ``JobOptions`` or as `[JobOption]`. Without them, RQ's hold.
    static var options: DeclaredOptions { get }
}

extension JobCall {
    public static var options: JobOptions { JobOptions() }

    static func declaredOptions() throws(JobsError) -> JobOptions {
        let declared: DeclaredOptions = options
        if let options = declared as? JobOptions? { return options ?? JobOptions() }
        if let list = declared as? [JobOption] { return JobOptions().adding(list) }
        throw JobsError(.invalid, "the options of \(name) are a \(DeclaredOptions.self): make them JobOptions")
    }
}
