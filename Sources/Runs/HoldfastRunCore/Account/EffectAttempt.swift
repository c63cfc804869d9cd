import HoldfastRuntime

/// The last attempt of a call with an effect. A step that takes another one over after a rewind has that one's.
final class EffectAttempt: Hashable, Sendable {
    let note: EffectNote
    let place: CallPlace
    let time: WallTime
    /// The arguments that a person had given by then.
    let edited: JSONValue?

    init(_ note: EffectNote, at place: CallPlace, _ time: WallTime, edited: JSONValue?) {
        self.note = note
        self.place = place
        self.time = time
        self.edited = edited
    }

    static func == (left: EffectAttempt, right: EffectAttempt) -> Bool {
        left.place == right.place && left.note == right.note && left.edited == right.edited
    }

    func hash(into hasher: inout Hasher) { hasher.combine(place) }
}
