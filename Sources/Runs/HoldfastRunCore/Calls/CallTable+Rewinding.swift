/// Sets steps aside for a ``RunRewind``, and lets the steps that repeat them go on from there.
///
/// Only the last position can have open calls. So a step that the code asks for again gets a new place, and its
/// ``ToolCall/repeatedPlace`` names the old one.
extension CallTable {
    /// What a step that was set aside means for one that repeats it.
    package enum SetAside: Sendable, Hashable {
        /// The new step gets its outcome.
        case reusable
        /// It may have taken effect, so the new step goes on from this stage under the same idempotency key.
        case unfinished(Stage)
        /// A new step has nothing to do with it.
        case discarded
        /// A new step has taken it over.
        case repeated
    }

    package var places: [CallPlace] {
        steps.enumerated().flatMap { position, calls in calls.indices.map { CallPlace(step: position + 1, index: $0) } }
    }

    var lastPlace: CallPlace { place(current.count - 1) }

    /// The place in the call's idempotency key.
    package func keyPlace(of index: Int) -> CallPlace { self[index].keyPlace ?? place(index) }

    func contains(_ place: CallPlace) -> Bool {
        steps.indices.contains(place.step - 1) && steps[place.step - 1].indices.contains(place.index)
    }

    /// The end of a step that gets the outcome of an earlier one. Nil for any other step.
    package func reusedEnd(at place: CallPlace) -> JournalEvent? {
        guard self[place].outcome == nil, let earlier = self[place].reusedPlace, let outcome = self[earlier].outcome
        else { return nil }
        var details = self[earlier].details
        // The event has left the mailbox already.
        details.hasReceived = false
        return JournalEvent(.ended(place, outcome, spent: TokenUsage()), details: details)
    }
}

extension CallTable.Call {
    /// Also closes the call if it is open.
    mutating func putAside(isDiscarded: Bool) {
        let hasSucceeded = if case .succeeded? = outcome { true } else { false }
        if outcome != nil, !isDiscarded, hasSucceeded || !isWithdrawn {
            setAside = .reusable
        } else if !hasSucceeded, mayHaveTakenEffect, details.childUndo != .whole {
            setAside = .unfinished(stage)
        } else {
            setAside = .discarded
        }
        guard outcome == nil else { return }
        details = CallDetails(mayHaveTakenEffect: mayHaveTakenEffect)
        stage = .ended(.failed("the run was rewound"))
    }

    /// This new call as the repetition of one that was set aside. Nil if that one has nothing to pass on.
    func repeating(_ earlier: Self, at place: CallPlace, anew: Bool) -> Self? {
        switch earlier.setAside {
        case .reusable?:
            var call = self
            call.reusedPlace = earlier.reusedPlace ?? place
            call.keyPlace = earlier.keyPlace ?? place
            call.attempts.generation = earlier.attempts.generation
            call.conflict = earlier.conflict
            call.nameValues = earlier.nameValues
            call.attempts.effect = earlier.attempts.effect
            call.attempts.awaitedRun = earlier.attempts.awaitedRun
            call.approval.edited = earlier.approval.edited
            if earlier.approval.isDeclined { call.approval.verdict = .declined }
            if case .approved(let failure?) = earlier.state(isOver: true) {
                call.approval.verdict = .lapsed(failure: failure)
            }
            return call
        case .unfinished(let stage)?:
            var call = earlier
            call.stage = stage
            call.reopen(repeatsFailures: true, anew: anew)
            call.wanted = wanted
            call.batch = batch
            call.basis = basis
            call.keyPlace = earlier.keyPlace ?? place
            call.reusedPlace = nil
            call.setAside = nil
            call.history = nil
            call.observation = nil
            call.blockage = nil
            call.isWithdrawn = false
            return call
        case .discarded?, .repeated?, nil: return nil
        }
    }
}
