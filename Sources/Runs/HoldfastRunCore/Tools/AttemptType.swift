import Synchronization

/// Takes the type of an attempt's result or error from a tool whose function is written in another language.
package final class AttemptType: Sendable {
    private let stored: Mutex<JSONValue?> = Mutex(nil)
    private let thrown: Mutex<(any Error)?> = Mutex(nil)
    private let hasEnded: Atomic<Bool> = Atomic(false)

    package init() {}

    package var value: JSONValue? {
        get { stored.withLock { $0 } }
        set { stored.withLock { $0 = newValue } }
    }

    /// What the function has thrown.
    package var error: (any Error)? {
        get { thrown.withLock { $0 } }
        set { thrown.withLock { $0 = newValue } }
    }

    /// Whether the function is known to have ended. Its language may be unable to stop it when the attempt ends.
    package var hasFunctionEnded: Bool {
        get { hasEnded.load(ordering: .acquiring) }
        set { hasEnded.store(newValue, ordering: .releasing) }
    }
}
