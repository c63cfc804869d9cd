/// The key of a run's record. Jobs and locks look for it too, so it stands below them.
package enum RunKey {
    /// What stands between RQ's prefix and the id.
    package static let infix: String = ":hf:run:"
    /// Defines `run(id)` for a script that has RQ's prefix in `P`.
    package static let lua: String = "local function run(id) return P .. '\(infix)' .. id end"
}
