import Foundation
public import Testing

/// Each tag takes a suite or a test out of the usual lanes of `make test`. A lane is a process that runs its tests one
/// after the other.
public enum LaneTag: Sendable {
    /// A short test that a busy machine would disturb. `make test` runs these first, and nothing beside them.
    case alone
    /// Searches, sweeps and long suites of commands. They belong to `make test-slow`.
    case slow
    /// Like ``slow``, for loads under faults, other projects' programs and Redis Clusters. They keep the machine busy,
    /// so they run with a lower priority.
    case heavy
}

extension Trait where Self == ConditionTrait {
    /// scripts/suites/tags.py finds this trait in the sources. Plain `swift test` skips the slow and the heavy tests.
    public static func lane(_ tag: LaneTag) -> Self {
        .enabled(
            if: tag == .alone || ProcessInfo.processInfo.environment["HOLDFAST_SLOW_TESTS"] == "1",
            "it is slow: run 'make test-slow', or set HOLDFAST_SLOW_TESTS=1")
    }
}
