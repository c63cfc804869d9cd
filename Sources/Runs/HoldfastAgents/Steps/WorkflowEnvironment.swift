package import HoldfastRuntime

/// The parts of an execution that a workflow's code may use from any task.
package final class WorkflowEnvironment: Sendable {
    package let run: String
    package let runs: AgentRuns
    package let runtime: any Runtime
    package let mask: SecretMask
    package let stream: StreamWriter
    package let stop: RunStop
    /// See ``RunRequest/due``.
    package let due: WallTime?
    /// See ``StepState/unfitRequests``.
    package let unfitRequests: Set<String>
    /// See ``StepDriver/isCheck``.
    package let isCheck: Bool
    private let codeOutput: StreamPart
    private let leaseEnd: @Sendable () -> Instant
    /// Set if workers have died while they executed the run.
    private let suspect: (job: String, worker: String, store: RunStore)?

    init(_ executor: CallExecutor<StepState>, runs: AgentRuns, kept: KeptExecution?, isCheck: Bool) {
        self.runs = runs
        self.isCheck = isCheck
        run = executor.run
        runtime = executor.runtime
        mask = executor.mask
        stream = executor.stream
        stop = executor.host.stop
        due = executor.state.request?.due
        unfitRequests = executor.state.unfitRequests
        codeOutput = executor.codeOutput
        let first = executor.journal.activation
        leaseEnd = { kept?.leaseEnd ?? first.leaseEnd() }
        suspect = first.hasCrashed ? (first.job, executor.host.name, executor.store) : nil
    }

    /// The output of the step that the caller runs in, or else that of the code.
    package var output: StreamPart {
        if let step = StreamPart.ofStep, step.writer === stream { step } else { codeOutput }
    }

    /// Whether the caller runs in a step of this run.
    package var isInStep: Bool { StreamPart.ofStep?.writer === stream }

    /// Whether this worker still has the lease of the run.
    package var hasLease: Bool { runtime.now < leaseEnd() }

    /// Call this when the code waits for another run or a job. That one may need the worker's only place for a suspect.
    package func vacateSuspectPlace() async {
        if let suspect { await suspect.store.vacateSuspectPlace(of: suspect.job, at: suspect.worker) }
    }
}
