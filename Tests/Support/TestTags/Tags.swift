public import Testing

/// Each tag takes a suite or a test out of the usual lanes of `make test`, and into a lane of its own. A lane is a
/// process that runs its tests one after the other. scripts/test.sh says how long each lane took.
extension Tag {
    /// A short test that a busy machine would disturb. `make test` runs these first, and nothing beside them.
    @Tag public static var alone: Tag

    // Searches, sweeps and long suites of commands, which a busy machine would disturb. `make test-slow` runs these
    // three lanes first. If the subject of a suite does not decide, choose the shortest lane.
    @Tag public static var slowLocks: Tag
    @Tag public static var slowRuns: Tag
    @Tag public static var slowJobs: Tag

    /// Loads under faults, which keep the machine busy. They belong to `make test-slow`.
    @Tag public static var slowLoads: Tag
    /// Tests with other projects' programs, or with a Redis Cluster. They belong to `make test-slow`.
    @Tag public static var slowPeers: Tag
}
