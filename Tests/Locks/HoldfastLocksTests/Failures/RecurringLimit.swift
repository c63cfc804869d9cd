@testable import HoldfastLocks

/// Keeps the timer set that all rounds of a cluster share. Otherwise the first round after it has fired sets it again,
/// and a `Watch` takes it for a timer that this round has left.
final class RecurringLimit: Expiring {
    /// Shorter than the limit of any round in these tests.
    private static let period = Duration.seconds(2)
    private let deadlines: RoundDeadlines

    private init(_ deadlines: RoundDeadlines) { self.deadlines = deadlines }

    static func with(_ locks: LockCluster, _ body: () async throws -> Void) async throws {
        let deadlines = locks.rounds.deadlines
        let place = deadlines.add(RecurringLimit(deadlines), after: period)
        defer { deadlines.strike(place) }
        try await body()
    }

    func timeIsUp(at place: RoundDeadlines.Place) { deadlines.postpone(self, at: place, by: Self.period) }
}
