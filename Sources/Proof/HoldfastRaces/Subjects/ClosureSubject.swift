extension RaceServers {
    /// Searches for an interleaving of two callers' commands that ends in a state that no serial order has.
    ///
    /// Each closure runs many times, and must connect to the addresses that it gets. A closure that does not end within
    /// the timeout is cancelled. A caller that throws and has changed nothing is no race.
    /// - Parameters:
    ///   - setup: Resets all data before each run.
    ///   - observe: Returns the state to compare, or throws if a rule is broken.
    /// - Throws: ``RaceError`` for wrong options, and `CancellationError`. A race is in the report, and is no error.
    public func race<State: Equatable & Sendable>(
        _ a: @escaping @Sendable (RaceAddresses) async throws -> Void,
        _ b: @escaping @Sendable (RaceAddresses) async throws -> Void,
        setup: @escaping @Sendable (RaceAddresses) async throws -> Void,
        observe: @escaping @Sendable (RaceAddresses) async throws -> State, options: RaceOptions = RaceOptions()
    ) async throws -> RaceReport {
        let states = StateTexts<State>()
        let subject = ClosureSubject { part in
            let addresses: RaceAddresses = self.addresses(for: part)
            switch part {
            case .setup: try await setup(addresses)
            case .a: try await a(addresses)
            case .b: try await b(addresses)
            case .observe: return await states.text(of: try await observe(addresses))
            }
            return nil
        }
        return try await RaceSearch.run(subject, on: self, options)
    }
}

private struct ClosureSubject: RaceSubject {
    let spelling: OptionSpelling = .swift
    let body: @Sendable (RacePart) async throws -> String?

    func perform(_ part: RacePart) async -> PartResult {
        do { return PartResult(value: try await body(part)) } catch { return PartResult(error: "\(error)") }
    }
}

/// Gives states the same text exactly if they are equal. Equal sets, for example, print in different orders.
private actor StateTexts<State: Equatable & Sendable> {
    private var known: [(state: State, text: String)] = []

    func text(of state: State) -> String {
        if let same = known.first(where: { $0.state == state }) { return same.text }
        var text = String(describing: state)
        if known.contains(where: { $0.text == text }) { text += " (state \(known.count + 1))" }
        known.append((state, text))
        return text
    }
}
