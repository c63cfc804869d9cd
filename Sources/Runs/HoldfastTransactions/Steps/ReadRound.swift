import HoldfastAgents

/// Repeats reads in an open transaction, so that none can write, and none sees the settings or the error of another.
/// Their locks are gone afterwards, but SERIALIZABLE remembers what they have read.
struct ReadRound {
    private let link: Link
    private let count: Int
    private let goesOn: Bool
    private var hasBegun = false

    /// - Parameter goesOn: False for a transaction that is read-only, and whose locks nobody waits for before its end.
    init(of count: Int, on link: Link, goesOn: Bool) {
        self.count = count
        self.link = link
        self.goesOn = goesOn
    }

    mutating func call(_ reader: Reader, _ input: JSONValue) async throws -> Reader.Outcome {
        if hasBegun {
            try await link.run("ROLLBACK TO holdfast_read")
        } else {
            hasBegun = true
            if goesOn {
                try await link.run("SAVEPOINT holdfast_round")
                try await link.run("SET LOCAL transaction_read_only = on")
            }
            if count > 1 { try await link.run("SAVEPOINT holdfast_read") }
        }
        return try await reader.call(link, input)
    }

    func end() async throws { if hasBegun, goesOn { try await link.run("ROLLBACK TO holdfast_round") } }
}
