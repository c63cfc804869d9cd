/// The behaviour of an object to which one operation at a time is applied.
public protocol SequentialModel: Sendable {
    associatedtype State: Hashable, Sendable
    associatedtype Step: Sendable

    /// The state after `step`. Nil if the step, with the answer that was recorded, cannot happen in `state`.
    func apply(_ step: Step, to state: State) -> State?

    /// Whether `step` can happen neither in `state` nor in any later state. The search then stops trying it.
    func isObsolete(_ step: Step, in state: State) -> Bool
}

extension SequentialModel {
    public func isObsolete(_ step: Step, in state: State) -> Bool { false }
}

/// A step with the time of its beginning and end.
public struct TimedStep<Step: Sendable>: Sendable {
    public var step: Step
    public var began: Int64
    /// The end; nil if the step may take effect at any later time, or never.
    public var ended: Int64?

    public init(_ step: Step, began: Int64, ended: Int64?) {
        self.step = step
        self.began = began
        self.ended = ended
    }
}
