package import HoldfastRuntime
package import HoldfastValues

/// Decides whether all that an author has read about the names of a write is still true. It has no effects.
///
/// A read is true if its version is current. If not, an equal result of its repetition shows that the author might as
/// well have read it just now. This is value-based validation, as in NOrec (Dalessandro, Spear and Scott, 2010).
package struct WriteRule: Sendable {
    package enum Verdict: Sendable, Equatable {
        /// These reads are true at newer versions than the journal has.
        case passes(confirmed: ReadSet.Reads)
        case refused(Conflict)
    }

    /// The reads that may be repeated.
    package enum Repeating: Sendable {
        /// An earlier attempt may have acted, so a result could differ for that reason alone.
        case none
        /// Those whose version is not current.
        case doubtful
        /// Also those with a ``Recheck``.
        case all
    }

    package var reads: [LockName: [NameRead]] = [:]
    /// The names that the call may not write without a read.
    package var required: Set<LockName> = []
    package var repeating: Repeating = .all
    /// The run that writes.
    package let run: String
    package let now: WallTime
    /// How long the nodes keep a version at least.
    let lifetime: Duration

    package init(run: String, now: WallTime, lifetime: Duration) {
        self.run = run
        self.now = now
        self.lifetime = lifetime
    }

    /// The conflict that shows without the lock nodes.
    package func plainConflict(of author: Author) -> Conflict? {
        let names: [String] = required.filter { reads[$0]?.isEmpty != false }.map(\.text).sorted()
        guard names.isEmpty else { return Conflict(.unread, names: names, readers: [], writer: nil) }
        // A branch's write brings its parent's read up to date, but the other branches have not seen that write.
        let unseen = all.filter { $0.read.writer.map(author.isSibling) == true }
        return unseen.isEmpty ? nil : Conflict(.changed, unseen.map { ($0.name.text, $0.read) })
    }

    package var hasReads: Bool { reads.values.contains { !$0.isEmpty } }

    /// The names of which only a list has told.
    package var listedNames: [LockName] { reads.filter { $0.value.contains(where: \.isOpenEnded) }.keys.sorted() }

    package func areCurrent(_ states: NameStates) -> Bool { all.allSatisfy { isCurrent($0.read, of: $0.name, states) } }

    /// The reads to repeat before the ``verdict(_:repeated:)``.
    package func doubts(_ states: NameStates) -> [(name: LockName, read: NameRead)] {
        all.filter { name, read in
            guard repeating != .none, read.digest != nil else { return false }
            return isCurrent(read, of: name, states) ? repeating == .all && read.isRechecked : !read.isDigestLate
        }
    }

    /// - Parameter repeated: What the repetitions have shown, by ``NameRead/id(for:)``.
    package func verdict(_ states: NameStates, repeated: [String: Sighting]) -> Verdict {
        var confirmed: ReadSet.Reads = [:]
        var stale: [(name: LockName, read: NameRead, cause: Conflict.Cause)] = []
        for (name, read) in all {
            let isCurrent: Bool = isCurrent(read, of: name, states)
            let again: Sighting? = isCurrent || !read.isDigestLate ? repeated[read.id(for: name.text)] : nil
            let isEqual: Bool = again != nil && again?.digest == read.digest
            if !isCurrent, !isEqual || read.isPartial && isWritten(name, since: read, states) {
                let isWritten: Bool = again != nil && read.digest != nil || isWritten(name, since: read, states)
                stale.append((name, read, isWritten ? .changed : .unknown))
            } else if read.isRechecked, repeating == .all, !isEqual {
                stale.append((name, read, again == nil ? .unknown : .recheck))
            } else if !isCurrent || read.isOpenEnded {
                var newer: NameRead = read
                newer.version = states.versions[name] ?? .lost
                newer.time = now
                // The server would refuse the old tag if another field has changed.
                if !read.tags.isEmpty, let tag = again?.tag { newer.add([tag]) }
                confirmed[name.text, default: []].append(newer)
            }
        }
        let causes: [Conflict.Cause] = [.changed, .recheck, .unknown]
        guard let cause = causes.first(where: stale.map(\.cause).contains) else { return .passes(confirmed: confirmed) }
        let writer: String? = stale.filter { $0.cause == .changed && isWritten($0.name, since: $0.read, states) }
            .compactMap { states.writers[$0.name] }.first { $0 != run }
        var conflict: Conflict = Conflict(cause, stale.map { ($0.name.text, $0.read) }, writer: writer)
        // A list may differ because of other names.
        let subjects: [String] = stale.map { name, read, cause in
            cause == .changed && !isWritten(name, since: read, states) && read.isOpenEnded
                ? "\(read.prefix ?? "")*" : name.text
        }
        conflict.subjects = Set(subjects).sorted()
        return .refused(conflict)
    }

    private var all: [(name: LockName, read: NameRead)] {
        reads.keys.sorted().flatMap { name in (reads[name] ?? []).map { (name, $0) } }
    }

    private func isCurrent(_ read: NameRead, of name: LockName, _ states: NameStates) -> Bool {
        guard read.isOpenEnded else { return read.version.matches(states.versions[name] ?? .lost) }
        return read.clock.map { states.ages[name]?.isBefore($0) == true } ?? false
    }

    /// Whether the nodes know that somebody has written or locked the name, and have not just forgotten its version.
    private func isWritten(_ name: LockName, since read: NameRead, _ states: NameStates) -> Bool {
        if read.isOpenEnded {
            return states.writers[name] != nil && read.clock.map { states.ages[name]?.isAfter($0) == true } == true
        }
        let mayHaveExpired: Bool = read.time.map { $0.advanced(by: lifetime) <= now } ?? false
        return read.version.isReplaced(by: states.versions[name] ?? .lost)
            && (states.writers[name] != nil || !mayHaveExpired)
    }
}
