/// The other run of a conflict may belong to another customer. So only the entries `conflicted` and `blocked` name it,
/// and a reader can be given them without it.
extension RunEntry {
    /// The entry without the id of the other run. Nil if it names none.
    package var anonymous: RunEntry? {
        switch event {
        case .conflicted(let place, let conflict) where conflict.writer != nil:
            RunEntry(number: number, at: at, event: .conflicted(place, conflict.anonymous))
        case .blocked(let place, let blockage) where blockage.run != nil:
            RunEntry(number: number, at: at, event: .blocked(place, blockage.anonymous))
        default: nil
        }
    }
}

extension Conflict {
    var anonymous: Conflict {
        var conflict: Conflict = Conflict(cause, names: names, readers: readers, writer: nil)
        conflict.calls = calls
        conflict.subjects = subjects
        return conflict
    }
}

extension Blockage {
    var anonymous: Blockage {
        run == nil ? self : Blockage(reason: "a call of another run has not settled its write", run: nil, until: until)
    }
}
