/// The named points of an acquisition at which a chaos test may stop or kill the process.
package enum LockPoint {
    /// Further nodes are about to be asked for a grant.
    package static let asking = "lock.asking"
    /// A majority granted different numbers, and the largest is about to be written back.
    package static let confirming = "lock.confirming"
    /// A majority stores the token, and the caller does not know it yet.
    package static let granted = "lock.granted"
}
