import HoldfastRuntime

/// The attempts of one call.
package struct CallAttempts: Sendable, Hashable {
    /// What is known of the attempts that have no recorded outcome.
    package enum Doubt: Sendable, Hashable {
        case none
        /// The database has shown that no attempt has committed, and that none ever will.
        case rolledBack
        /// A worker has died or stopped in the middle of an attempt.
        case interrupted
        /// An attempt has ended with an unknown outcome.
        case unknown
        /// A person or a look-up has allowed another attempt after an unknown outcome.
        case cleared
    }

    /// The attempts since a person last decided. A retry policy counts only these.
    package struct Series: Sendable, Hashable {
        /// When the other side may first have seen the call's key.
        var began: WallTime?
        /// The number of attempts with an unknown outcome, and when the first of them ended.
        package private(set) var failures: Int = 0
        private(set) var firstFailure: WallTime?
        package fileprivate(set) var interruptions: Int = 0
        /// The number of attempts that a look-up has shown to be without effect.
        var absences: Int = 0

        mutating func addFailure(at time: WallTime) {
            failures += 1
            firstFailure = firstFailure ?? time
        }
    }

    /// The number of the last attempt, or 0.
    package internal(set) var count: Int = 0
    /// How often the call was repeated on purpose, see ``ToolContext/generation``.
    package internal(set) var generation: Int = 0
    package internal(set) var doubt: Doubt = .none
    package internal(set) var series = Series()
    private(set) var lastBegan: WallTime?
    package internal(set) var lookUp = LookUpFacts()
    /// Nil until an attempt begins that the journal marks as an effect.
    var effect: EffectAttempt?
    /// The run for whose end the call has waited.
    var awaitedRun: String?
    /// Whether the run ended while the call waited, so that nothing follows its job or its run any more.
    package internal(set) var isAbandoned: Bool = false

    package var hadUnknownOutcome: Bool { doubt == .unknown || doubt == .cleared }

    /// Whether an attempt may have acted, and nobody has looked into that.
    var hasOpenDoubt: Bool { doubt == .interrupted || doubt == .unknown }

    mutating func begin(_ number: Int, at time: WallTime) {
        if doubt == .rolledBack { doubt = .none }
        lookUp.sender = lookUp.nextSender.take()
        lookUp.hasEarlierDoubt = hasOpenDoubt
        count = number
        isAbandoned = false
        series.began = series.began ?? time
        lastBegan = time
    }

    mutating func interrupt() {
        doubt = hadUnknownOutcome ? .unknown : .interrupted
        series.interruptions += 1
    }

    /// A person allows another attempt after an unknown outcome.
    mutating func clear() {
        doubt = .cleared
        series = Series()
        generation += 1
    }
}
