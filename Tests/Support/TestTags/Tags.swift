import Foundation
public import Testing

/// Each tag moves a suite or a test from `make test` to `make test-slow`. A lane is a process that runs its tests one
/// after the other.
public enum LaneTag: Sendable {
    /// A test that must race real time, so that a busy machine would disturb it. Nothing runs beside it.
    case alone
    /// Searches, sweeps, long suites of commands, and tests that need a program which `make test` does not install.
    case slow
    /// Like ``slow``, for loads under faults, other projects' programs and Redis Clusters. They keep the machine busy,
    /// so they run with a lower priority.
    case heavy
}

extension Trait where Self == ConditionTrait {
    /// scripts/suites/tags.py finds this trait in the sources. Plain `swift test` skips the tests that have it.
    public static func lane(_ tag: LaneTag) -> Self {
        .enabled(
            if: ProcessInfo.processInfo.environment["HOLDFAST_SLOW_TESTS"] == "1",
            "it is slow: run 'make test-slow', or set HOLDFAST_SLOW_TESTS=1")
    }
}
