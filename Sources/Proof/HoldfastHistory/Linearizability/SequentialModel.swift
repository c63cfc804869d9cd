/// The behaviour of an object to which one operation at a time is applied.
package protocol SequentialModel: Sendable {
    associatedtype State: Hashable, Sendable
    associatedtype Step: Sendable

    /// The state after `step`. Nil if the step, with the answer that was recorded, cannot happen in `state`.
    func apply(_ step: Step, to state: State) -> State?

    /// Whether `step` can happen neither in `state` nor in any later state. The search then stops trying it.
    func isObsolete(_ step: Step, in state: State) -> Bool
}

extension SequentialModel {
    package func isObsolete(_ step: Step, in state: State) -> Bool { false }
}

/// A step with the time of its beginning and end.
package struct TimedStep<Step: Sendable>: Sendable {
    package var step: Step
    package var began: Int64
    /// The end; nil if the step may take effect at any later time, or never.
    package var ended: Int64?

    package init(_ step: Step, began: Int64, ended: Int64?) {
        self.step = step
        self.began = began
        self.ended = ended
    }
}
