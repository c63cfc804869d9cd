/// A call's notice on the lock nodes that it is about to write names, or needs them unchanged. It stays until somebody
/// closes it, so it also protects a write that lands after its lease has ended.
package struct WriteClaim: Sendable, Hashable {
    package let id: String
    /// Tells others whom to ask whether the claim is still needed.
    package let holder: String
    /// For each name, whether the call writes it.
    package let names: [LockName: Bool]

    package init(id: String, holder: String, names: [LockName: Bool]) {
        (self.id, self.holder, self.names) = (id, holder, names)
    }
}

/// The versions, writers and claims of some names, from the nodes that answered.
package struct NameStates: Sendable {
    package var versions: [LockName: NameVersion] = [:]
    package var ages: [LockName: NameAge] = [:]
    /// The clocks of the nodes. They stand for a read only if it has advanced them.
    package var clock: ReadClock = ReadClock([])
    /// The last writer of each name, if a majority agrees on one.
    package var writers: [LockName: String] = [:]
    /// The open claims that cannot coexist with the new one, each with those of its names that were asked about.
    package var rivals: [WriteClaim] = []
    /// The version that the written names will have when the new claim is closed.
    package var afterWrite: NameVersion = .lost

    package init() {}
}
