/// The settings of one search of races.
public struct RaceOptions: Sendable {
    /// How long the search goes on with further switches, 0 to 3600 s. All runs with one switch are made in any case.
    public var budget: Duration
    /// The longest time for one run of both callers, and for `setup` and `observe` each: 0.1 to 3600 s.
    public var timeout: Duration
    /// Whether the test passes although a lease that expires leads to a wrong state.
    public var acceptsExpiry: Bool
    /// The name of the only interleaving to run, as a finding tells it.
    public var only: String?
    /// The faults to inject. Nil stands for `expiry`, and with three lock nodes or more also for the faults of nodes.
    public var faults: Set<RaceFault>?

    public init(
        budget: Duration = .seconds(5), timeout: Duration = .seconds(30), acceptsExpiry: Bool = false,
        only: String? = nil
    ) {
        self.budget = budget
        self.timeout = timeout
        self.acceptsExpiry = acceptsExpiry
        self.only = only
    }

    /// The options as the command line and Python give them, with times in seconds.
    package init(
        budget: Double, timeout: Double, acceptsExpiry: Bool, only: String?, faults: [String]?
    ) throws(RaceError) {
        func duration(_ seconds: Double) -> Duration { .seconds(abs(seconds) < 1e9 ? seconds : -1) }
        self.init(budget: duration(budget), timeout: duration(timeout), acceptsExpiry: acceptsExpiry, only: only)
        if let unknown = faults?.first(where: { RaceFault(rawValue: $0) == nil }) {
            let known = RaceFault.allCases.map(\.rawValue).joined(separator: ", ")
            throw RaceError("'\(unknown)' is no fault: choose from \(known)")
        }
        self.faults = faults.map { Set($0.compactMap(RaceFault.init)) }
        try validate()
    }

    /// The faults of a search on so many lock nodes, in the order in which they are tried.
    func faults(on nodeCount: Int) throws(RaceError) -> [RaceFault] {
        let replayed = only.flatMap(Interleaving.init(name:)).map { Set([$0.fault].compactMap(\.self)) }
        let chosen = RaceFault.allCases.filter {
            (replayed ?? faults)?.contains($0) ?? ($0 == .expiry || $0.needsNodes && nodeCount >= 3)
        }
        if nodeCount < 3, let fault = chosen.first(where: \.needsNodes) {
            throw RaceError("the fault '\(fault.rawValue)' needs three lock nodes or more: ask the test for them")
        }
        return chosen
    }

    func validate() throws(RaceError) {
        guard budget >= .zero, budget <= .seconds(3600) else { throw RaceError("the budget must be 0 to 3600 seconds") }
        guard timeout >= .milliseconds(100), timeout <= .seconds(3600) else {
            throw RaceError("the timeout must be 0.1 to 3600 seconds")
        }
        if let only, Interleaving(name: only) == nil {
            throw RaceError("'\(only)' names no interleaving: give the name from a finding, such as a3b1")
        }
    }
}
