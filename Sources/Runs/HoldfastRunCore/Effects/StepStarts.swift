/// The child of a step, and the runs and the jobs that it has reported as started.
package struct StepStarts: Sendable {
    package let runs: [String]
    package let jobs: [String]
    package let child: String?
    /// The place in the step's idempotency key.
    package let keyPlace: CallPlace
    /// The keys that the step may have had. A fork has the steps of its originals.
    package let keys: Set<String>

    package init(at place: CallPlace, of run: String, _ state: StepState) {
        let call = state.calls[place]
        let keyPlace = call.keyPlace ?? place
        runs = call.details.type?.texts(ReportedStarts.member) ?? []
        child = state.child(at: place, of: run)
        jobs = call.details.type?.texts("started_jobs") ?? []
        self.keyPlace = keyPlace
        keys = Set(state.keys(at: place, of: run))
    }

    package var isEmpty: Bool { runs.isEmpty && jobs.isEmpty && child == nil }
}
