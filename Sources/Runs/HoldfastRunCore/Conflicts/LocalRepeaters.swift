import HoldfastRuntime
import Synchronization

/// The databases of this process that can repeat strict reads. Any call with an effect may rest on such a read, also
/// one of its run's parent, so the call's own tool cannot be expected to know them.
package enum LocalRepeaters {
    private static let known: Mutex<IdentityMap<RepeatedRead.Repeater>> = .init(IdentityMap())

    static var all: [RepeatedRead.Repeater] { known.withLock { $0.values } }

    /// - Parameter repeater: Nil removes that of the owner.
    package static func set(_ repeater: RepeatedRead.Repeater?, of owner: ObjectIdentifier) {
        known.withLock { $0[owner] = repeater }
    }
}
