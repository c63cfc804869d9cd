/// A type of job. Its properties are the arguments, and ``perform(_:)`` does the work.
///
///     struct Resize: Job {
///         static let name = "images.resize"
///         var path: String
///
///         func perform(_ context: JobContext) async throws -> Size { … }
///     }
///
///     try await queue.enqueue(Resize(path: "cat.png"), .delay(.seconds(5)))
///     handlers.register(Resize.self)
///
/// The properties that are not nil become keyword arguments, so a Python function with this name and these parameters
/// can run the job. A Python caller can also pass the arguments by position, in the order of the properties, and leave
/// out optional ones; see ``HandlerRegistry``.
public protocol Job: JobCall {
    /// The type of the result: `Encodable`, or `Void`.
    associatedtype Output

    /// Does the work. It can run more than once for one job; see ``JobContext``. If it throws an error, this execution
    /// fails, and the job's ``RetryPolicy`` decides whether it is tried again. A ``PermanentFailure`` is never tried
    /// again, and a ``RetryLater`` says when to try again.
    func perform(_ context: JobContext) async throws -> Output

    /// Decides what happens after an error of ``perform(_:)``. By default the job's retry policy decides.
    static func verdict(on error: any Error) -> FailureVerdict
}

extension Job {
    public static func verdict(on error: any Error) -> FailureVerdict { .retryAsConfigured }
}
