/// Lets Holdfast's clients tell a chaos run of each effect that a job has had through them.
package enum EffectTrace {
    /// Set only while a job is executed in a chaos run.
    @TaskLocal package static var observer: (@Sendable (String) -> Void)?

    /// - Parameter effect: Words that can follow "after".
    package static func pass(_ effect: @autoclosure () -> String) { observer?(effect()) }
}

/// Marks the place after an effect in a job, so that `holdfast chaos run` kills or pauses the worker there. Effects
/// through Holdfast's own clients need no mark. Outside a chaos run this does nothing.
public func chaosPoint(_ name: String) { EffectTrace.pass("the point \(name)") }
