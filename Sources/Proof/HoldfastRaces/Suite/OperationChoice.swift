// Which calls are raced:
//
// Each call that writes is raced against itself, and against the next call of its endpoint that writes. A call that is
// refused, or writes nothing, may have met a limit that earlier calls have reached, so it is raced against each of the
// last few of them. Statements are seen in Django's ORM and in SQLAlchemy, and commands in redis-py and valkey-py.
//
// A race is similar, and comes last, if an earlier race of its endpoint has had the same statements. From three sets of
// statements on, it is also similar if it has no new kind of write.

/// Finds the races of each call, and tells which of them are likely to show nothing new.
///
/// A call that writes is raced against itself, and against the next call of its endpoint or task in its test. A call
/// that is refused or writes nothing is raced against the last four that have written. A race is similar if an earlier
/// one of its endpoint has had the same statements. Up to 32 similar calls wait for the end of the suite. Further ones
/// are raced earlier, but only within the first half of the budget.
struct OperationChoice: Sendable {
    struct Race: Sendable, Encodable {
        let earlier: SuiteOperation.Earlier?
        let isSimilar: Bool
    }

    private struct Endpoint: Sendable {
        var writes: Set<String> = []
        var paths: Set<Set<String>> = []
        var pairs: Set<[Set<String>]> = []
    }

    private static let leastPaths: Int = 3
    private static let mostRivals: Int = 4

    private var endpoints: [String: Endpoint] = [:]
    /// The calls of the present test that have written.
    private var writers: [SuiteOperation] = []

    /// - Parameter isKnown: Whether the baseline has a finding of this call, which only a new race can show to be gone.
    mutating func races(of operation: SuiteOperation, isKnown: Bool) -> [Race] {
        let writes = operation.writes
        let isWriter = !writes.isEmpty || operation.kind == .job
        guard operation.obstacle == nil else { return isWriter ? [Race(earlier: nil, isSimilar: false)] : [] }
        writers.removeAll { $0.test != operation.test }
        var endpoint = endpoints[operation.name] ?? Endpoint()
        var races: [Race] = []
        if isWriter {
            let isNewPath = endpoint.paths.count < Self.leastPaths && endpoint.paths.insert(operation.path).inserted
            let isNew = isKnown || isNewPath || !writes.isSubset(of: endpoint.writes)
            endpoint.writes.formUnion(writes)
            races.append(Race(earlier: nil, isSimilar: !isNew))
        }
        let rivals = writers.filter { $0.name == operation.name }
        // A call that has not looked at any data was refused for its own sake.
        let rivalCount = operation.path.isEmpty ? 0 : isWriter && !operation.isRefused ? 1 : Self.mostRivals
        for rival in rivals.suffix(rivalCount).reversed() where rival.input == nil || rival.input != operation.input {
            let isNew = endpoint.pairs.insert([rival.path, operation.path]).inserted || isKnown
            races.append(Race(earlier: .init(number: rival.number, answer: rival.answer), isSimilar: !isNew))
        }
        endpoints[operation.name] = endpoint
        if isWriter, !operation.isRefused { writers.append(operation) }
        return races
    }
}
