/// The purpose of a step that a framework's adapter makes for itself.
package enum StepRole: String, Sendable {
    /// It asks the model.
    case request
    /// It reads or writes the framework's own memory, which interests nobody unless it fails.
    case bookkeeping
}
