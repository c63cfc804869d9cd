import HoldfastAgentFiles
import HoldfastAgents
import HoldfastLocks
import HoldfastRuntime

extension AgentHost {
    func witnessedRuns() throws(CommandFailure) -> AgentRuns { try runs.witnessed(by: locks) }
}

extension AgentRuns {
    /// The runs for a process that executes them, with the witness as `HOLDFAST_WITNESS` sets it: `off`, or how long
    /// marks stay.
    func witnessed(by locks: LockCluster?) throws(CommandFailure) -> AgentRuns {
        var runs: AgentRuns = self
        (runs.witness, runs.locks) = (EffectWitness(locks: locks), locks)
        switch GivenVariable.text("HOLDFAST_WITNESS") {
        case nil, "": break
        case "off": runs.witness = nil
        case let text?:
            guard let lifetime = Duration(written: text), lifetime >= .seconds(60) else {
                throw CommandFailure(
                    "HOLDFAST_WITNESS must be off, or how long marks stay, such as 7d; at least 60s", code: .usage)
            }
            runs.witness?.lifetime = lifetime
        }
        return runs
    }
}
