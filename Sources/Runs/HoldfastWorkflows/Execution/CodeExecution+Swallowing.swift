import HoldfastAgents
import HoldfastRuntime
import Synchronization

/// Stops code that catches its halt in a loop. Swift has no error that `catch` lets pass.
extension CodeExecution {
    /// After so many halts the code is cancelled, which ends the sleeps between its rounds.
    static let haltsBeforeCancelling: Int = 10
    /// A loop over a list comes to its end by itself, and then frees its memory.
    private static let mostHalts: Int = 5000

    /// Returns a halt that the code is about to get again. It never returns to code that has swallowed too many.
    func repeating(_ halt: any Error, at step: String) async -> any Error {
        let count = state.withLock { state in
            state.repeatedHalts += 1
            state.hasSeenHalt = true
            return state.repeatedHalts
        }
        if count == Self.haltsBeforeCancelling { unwinding.signal() }
        guard count >= Self.mostHalts else { return halt }
        OneTimeWarning.log(
            "the workflow \(workflow) keeps catching WorkflowPause at its step \(step), so its task was stopped, and "
                + "its memory is lost at each wait. Catch only StepFailure there, and let other errors pass",
            about: "swallowed pause in \(workflow)")
        state.withLock { $0.isAbandoned = true }
        hasReturned.resolve(false)
        unwinding.signal()
        return await withUnsafeContinuation { (_: UnsafeContinuation<any Error, Never>) in }
    }

    /// Waits for the end of the code, or else frees the locks that it will never leave.
    func end(_ task: OwnedTask) async {
        task.cancel()
        if await hasReturned.value() { return await task.end() }
        for block in state.withLock({ $0.lockBlocks }).reversed() {
            await leave(block)
            await block.revoke()
        }
    }
}
