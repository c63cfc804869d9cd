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
    package init(budget: Double, timeout: Double, acceptsExpiry: Bool, only: String?) throws(RaceError) {
        func duration(_ seconds: Double) -> Duration { .seconds(abs(seconds) < 1e9 ? seconds : -1) }
        self.init(budget: duration(budget), timeout: duration(timeout), acceptsExpiry: acceptsExpiry, only: only)
        try validate()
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
