import HoldfastAgents

extension Workflow {
    /// Lets only a decision undo the steps of a run. Any other error that the code throws parks the run, until a new
    /// worker starts or somebody resumes it.
    ///
    /// Beside these errors, the decisions are `ToolError.refused`, a denial, a step whose attempts end with
    /// `.undo`, a cancellation and a deadline.
    ///
    ///     let buy = Workflow("buy") { (run, order: Order) in … }.refusals(OutOfStock.self)
    ///
    /// - Parameter types: The errors of the code or of its steps that end the run. There may be none.
    public func refusals(_ types: any Error.Type...) -> Workflow {
        var workflow = self
        workflow.refusalNames = Set(types.map(ToolError.name(of:)))
        return workflow
    }

    func warnOfMissingRefusals() {
        OneTimeWarning.log(
            "the workflow \(name) has an undo and no refusals, so any error undoes its steps, also that of a bug. Add "
                + ".refusals(…) with the errors that should do so")
    }

    /// The end of a run whose code has thrown.
    func end(after error: any Error) -> RunEnd {
        let failure = error as? StepFailure
        let names = [ToolError.name(of: type(of: error)), failure?.thrownType].compactMap(\.self)
        let isDeclared = refusalNames?.isDisjoint(with: names) == false
        let isDecided = isDeclared || failure?.isDecided == true || (error as? ToolError)?.isRefusal == true
        return RunEnd(failure: "\(error)", isDecided: isDecided, needsDecision: refusalNames != nil)
    }
}
