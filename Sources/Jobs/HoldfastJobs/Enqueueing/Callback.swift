/// A function that is called with a job's outcome: RQ's `Callback`.
///
/// Holdfast's workers run it as a separate job after the outcome was recorded; see ``CallbackCall``. If it fails, only
/// the callback is tried again, never the job.
public struct Callback: Sendable, Hashable, ExpressibleByStringLiteral {
    /// The function's name in the worker's handlers.
    public var function: String
    /// The time limit for one execution of the callback, in whole seconds (rounded up).
    public var timeout: Duration

    public init(_ function: String, timeout: Duration = .seconds(60)) {
        self.function = function
        self.timeout = timeout
    }

    public init(stringLiteral function: String) { self.init(function) }

    /// - Parameter kind: `success`, `failure` or `stopped`, as in RQ's fields.
    func fields(_ kind: String) throws(JobsError) -> [JobField] {
        try JobPayload.validate(function: function)
        guard timeout > .zero else { throw JobsError(.invalid, "a callback's timeout must be longer than zero") }
        return [
            JobField(kind + JobRecordField.callbackName, function),
            JobField(kind + JobRecordField.callbackTimeout, String(timeout.secondsRoundedUp)),
        ]
    }
}
