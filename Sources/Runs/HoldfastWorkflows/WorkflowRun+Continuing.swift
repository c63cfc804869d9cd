extension WorkflowRun {
    /// Ends this run, and starts the workflow again with an empty journal. The new run gets the events that this one
    /// has not received, its thread and its parent. The steps of this run can no longer be undone.
    ///
    /// - Parameter input: Must be the workflow's `Input`. Otherwise the run fails, and nothing is undone.
    /// - Throws: always ``WorkflowContinuation``, or what the encoder of `input` throws. Let that error pass.
    public func continueAsNew(_ input: some Encodable) throws -> Never {
        throw WorkflowContinuation(input: try Stored.text(input))
    }
}

/// Leaves the code of a workflow that continues as a new run.
public struct WorkflowContinuation: Error, Sendable, Hashable, CustomStringConvertible {
    let input: String

    public var description: String { "the workflow continues as a new run" }
}
