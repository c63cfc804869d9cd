public import Testing

/// Each tag takes a suite or a test out of the usual lanes of `make test`. A lane is a process that runs its tests one
/// after the other.
extension Tag {
    /// A short test that a busy machine would disturb. `make test` runs these first, and nothing beside them.
    @Tag public static var alone: Tag
    /// Searches, sweeps and long suites of commands. They belong to `make test-slow`.
    @Tag public static var slow: Tag
    /// Like ``slow``, for loads under faults, other projects' programs and Redis Clusters. They keep the machine busy,
    /// so they run with a lower priority.
    @Tag public static var heavy: Tag
}
