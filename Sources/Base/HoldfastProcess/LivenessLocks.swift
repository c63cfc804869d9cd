package import HoldfastRuntime

/// A lock that a process holds for as long as it lives.
package struct LivenessLock: Sendable {
    /// Names the very lock. A copy of its file, or that file after a reboot, has another identity.
    package let identity: String
    /// Where further processes of the same owner can hold it too.
    package let path: String
    package let release: @Sendable () -> Void

    package init(identity: String, path: String, release: @escaping @Sendable () -> Void) {
        self.identity = identity
        self.path = path
        self.release = release
    }
}

/// Proves that a process of this machine has died: another one can take its lock. A paused process keeps its lock, and
/// a lock that cannot be found proves nothing.
package protocol LivenessLocks: Sendable {
    /// - Parameter name: A random name that nobody has used.
    /// - Returns: Nil if this machine has no place for such locks.
    func hold(_ name: String, for owner: String) -> LivenessLock?

    /// The owners of the locks whose holders have all died, by the locks' identities.
    func abandoned() -> [String: String]
}

/// A runtime whose processes can have ``LivenessLocks``.
package protocol LivenessRuntime: Runtime {
    var liveness: any LivenessLocks { get }
}

extension LiveRuntime: LivenessRuntime {
    package var liveness: any LivenessLocks { LivenessFiles() }
}
