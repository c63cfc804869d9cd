/// How far an operator's undo of an effect has got. The record of the effect's own run has this, so it outlasts the run
/// of the undo.
package enum UndoMark: String, Sendable, Hashable {
    /// Only the run of the undo knows more.
    case begun
    case done
    /// The undo has ended without an effect.
    case failed
    /// The effect's own run undoes it, and no operator. The runs that it has started must not begin.
    case byRun = "by_run"
    /// A run above has undone the step whose child has had the effect.
    case byParent = "by_parent"
}
