package import HoldfastRuntime
package import HoldfastValues

/// The reads of a call, or the write that it is about to make. A later observation replaces the earlier one.
public struct CallObservation: Sendable, Hashable {
    /// The claims of a call that has passed its check. They stay open until the journal has the call's end.
    package struct Write: Sendable, Hashable {
        /// One for each check, oldest first.
        package var claims: [String]
        /// The versions of the written names at the last check.
        var before: [String: NameVersion]
        var needs: [String]
        /// Their version after the write.
        var after: NameVersion
        var time: WallTime?
        /// The tags, and the digests of repeated reads by ``NameRead/id(for:)``, after the write.
        package var tags: [EntityTag] = []
        package var digests: [String: String] = [:]
        /// The names that a model writes without a read, each with a tool that could read it.
        package var unread: [String: String] = [:]
        /// Whether the call has rested on a read.
        package var hasReads: Bool = false

        package var names: [LockName] { (before.keys + needs).compactMap { try? LockName($0) } }
    }

    package var reads: ReadSet.Reads = [:]
    /// Whether the reads count although the call fails, because its caller learns something from the error.
    package var countsAfterFailure: Bool = false
    /// The reads of the thread or the parent against which the call was checked.
    package var inherited: ReadSet.Reads = [:]
    /// Those tagged reads of the thread that the call has changed, or has found stale.
    var recalled: [NameRead] = []
    /// The reads that the check has found to be true at a newer version.
    package var confirmed: ReadSet.Reads = [:]
    package var write: Write?
    /// The tags that a call with an effect has reported for the names that it has changed.
    package var writtenTags: [String: String] = [:]
    /// See ``NameArguments/function``. The call keeps them, whatever it observes later.
    package var nameValues: [String: JSONValue]?

    package init(inherited: ReadSet.Reads = [:]) { self.inherited = inherited }

    /// Takes the reads whose new results the conflict of this call shows.
    package mutating func refresh(_ newer: [NameRead]) {
        guard !newer.isEmpty else { return }
        reads[ReadSet.tagKey] = newer
        countsAfterFailure = true
    }

    /// The names that the call has read, or needs unchanged.
    public var readNames: [String] { (ReadSet.names(ofKeys: reads.keys) + (write?.needs ?? [])).sorted() }
    public var writtenNames: [String] { write?.before.keys.sorted() ?? [] }
}

extension CallObservation.Write {
    /// The write of a call that has opened the last of these claims.
    package init(claims: [String], _ names: CallNames, _ states: NameStates, at time: WallTime) {
        self.init(
            claims: claims,
            before: Dictionary(uniqueKeysWithValues: names.writes.map { ($0.text, states.versions[$0] ?? .lost) }),
            needs: names.needs.map(\.text).sorted(), after: states.afterWrite, time: time)
    }
}
