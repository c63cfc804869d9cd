/// The start of a fork whose original has not completed. Only the fork goes on, and it owns the undos of the steps that
/// it has kept.
///
/// The fork of a parked run or of a child also becomes the next run of the original's chain. So it has the original's
/// conversation, parent and events, and the original's id leads to it.
package struct Takeover: Sendable {
    struct Fork: Sendable, Hashable {
        let id: String
        let keptPositions: Int
    }

    package let original: String
    package private(set) var request: RunRequest
    /// The new end of the original.
    package var end: RunEnd
    package let openQuestions: [CallPlace]

    /// - Parameters:
    ///   - state: That of the original.
    ///   - earlierEnd: Set if the original has ended, and could be resumed.
    package init(
        of original: String, _ state: StepState, earlierEnd: RunEnd?, isParked: Bool, by id: String, _ fork: RunRequest
    ) {
        let kept = fork.steps ?? []
        self.original = original
        openQuestions = earlierEnd == nil ? state.calls.openQuestions : []
        request = fork
        end = earlierEnd ?? RunEnd(.cancelled, reason: "")
        end.reason += (earlierEnd == nil ? "" : "\nThe run is ") + "replaced by its fork \(id)"
        end.fork = Fork(id: id, keptPositions: kept.count)
        end.notUndone = []
        end.unfinished = []
        end.recovery = nil
        end.undoExtent = .partial
        for (position, steps) in kept.enumerated() {
            for index in steps.indices where state.calls.contains(CallPlace(step: position + 1, index: index)) {
                request.steps?[position][index].wanted.isUndoable = state.calls.steps[position][index].wanted.isUndoable
                request.steps?[position][index].attempts.awaitedRun =
                    state.calls.steps[position][index].attempts.awaitedRun
            }
        }
        guard earlierEnd == nil, let earlier = state.request, earlier.parent != nil || isParked && !kept.isEmpty else {
            return
        }
        request.thread = earlier.thread
        request.parent = earlier.parent
        request.inherited = earlier.inherited
        request.startedIn = earlier.startedIn
        request.forwardsEvents = earlier.forwardsEvents
        request.link = Successor.Link(first: earlier.link?.first ?? original, number: (earlier.link?.number ?? 1) + 1)
        end.status = .completed
        end.undoExtent = nil
        end.successor = id
    }
}

extension StepState {
    /// Whether a fork with so many positions would rely on a step that some run may undo.
    package func hasUndo(within positions: Int) -> Bool {
        forward.prefix(positions).joined().contains(where: \.wanted.isUndoable)
    }

    /// The name of a step whose function may be having its effect now.
    package var runningEffect: String? {
        calls.current.first { $0.stage == .begun && $0.attempts.effect != nil }?.wanted.tool
    }
}
