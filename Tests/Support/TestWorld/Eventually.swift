import HoldfastRuntime

/// Waits until `condition` holds, by asking again and again. This is for what another process does and tells nobody:
/// for what happens in the test's own process use ``Log``. The test's time limit ends a vain wait.
public func eventually(
    isolation: isolated (any Actor)? = #isolation, _ condition: () async throws -> Bool
) async throws {
    while try await !condition() { try await LiveRuntime().sleep(for: .milliseconds(5)) }
}
