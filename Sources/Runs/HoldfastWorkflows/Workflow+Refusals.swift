import HoldfastAgents

extension Workflow {
    /// Names errors that end a run and undo its steps. Any other error that the code throws parks the run, until a new
    /// worker starts or somebody resumes it.
    ///
    /// Beside these errors, the decisions are `ToolError.refused`, a denial, a step whose attempts end with
    /// `.undo`, a timeout that the code has set, a cancellation and a deadline. A decision of a child, a job or a run
    /// whose result the code awaits is one of this run too.
    ///
    ///     let buy = Workflow("buy") { (run, order: Order) in … }.refusals(OutOfStock.self)
    ///
    /// - Parameter types: The errors of the code or of its steps that end the run. `(any Error).self` stands for all.
    public func refusals(_ types: any Error.Type...) -> Workflow {
        var workflow = self
        workflow.refusalNames = Set(types.map(ToolError.name(of:)))
        return workflow
    }

    /// The end of a run whose code has thrown.
    func end(after error: any Error, from origin: FailureOrigin) -> RunEnd {
        let failure = error as? StepFailure
        let otherEnd = (error as? WorkflowFailure)?.end
        let inner = failure?.thrownType ?? otherEnd?.errorTypes.first
        let names = [inner, ToolError.name(of: type(of: error))].compactMap(\.self)
        let isDeclared = !refusalNames.isDisjoint(with: names + [ToolError.name(of: (any Error).self)])
        let isOfOthers = failure?.isDecided == true || otherEnd?.isDecisionForOthers == true
        let isDecided = isDeclared || isOfOthers || origin.isTimeout || (error as? ToolError)?.isRefusal == true
        var end = RunEnd(failure: "\(error)", isDecided: isDecided, needsDecision: true)
        end.origin = origin
        end.errorTypes = names
        return end
    }
}
