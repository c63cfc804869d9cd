/// The runs that an effect has started, with their children and the runs that those have started. They are a part of
/// the effect, so it can be undone only together with them.
package struct StartedRuns: Sendable, Hashable {
    package static let most: Int = 200

    /// The runs that have not ended. Cancelling those without a parent ends all of them.
    package var live: Set<String> = []
    package var toCancel: [String] = []
    /// The runs that an effect has reported, and that the store does not have.
    package var missing: [String] = []
    package var effects: [RecordedEffect] = []
    package var isIncomplete: Bool = false

    package init() {}

    /// The effects that need their own undo, because no cancellation takes them back.
    var toUndo: [RecordedEffect] {
        effects.filter { effect in
            let isHarmless = effect.state == .undone || effect.onlyStarts || effect.note.isUndo
            return !isHarmless && !(effect.state == .done && effect.isUndoneByRun && live.contains(effect.run))
        }
    }

    /// Why these runs cannot be taken back; nil if they can.
    var obstacle: String? {
        if isIncomplete { return "it has led to more than \(Self.most) runs" }
        if let run = missing.first { return "it has started the run \(run), which is still in an outbox or is deleted" }
        return toUndo.lazy.compactMap { effect in
            effect.reasonToSkip.map { "its run \(effect.run) has called \(effect.tool), which stays: \($0)" }
        }.first
    }

    /// Names the work of these runs that remains before the effect itself is undone; nil if none does.
    package var remainder: String? {
        obstacle ?? toUndo.first.map { "its run \($0.run) has called \($0.tool), which was not undone" }
            ?? live.min().map { "its run \($0) has not ended" }
    }
}
