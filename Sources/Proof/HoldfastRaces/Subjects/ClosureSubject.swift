import HoldfastFencing
import HoldfastValues

extension RaceServers {
    /// Searches for an interleaving of two callers' commands that ends in a state that no serial order has.
    ///
    /// Each closure runs many times, and must connect to the addresses that it gets. A closure that does not end within
    /// the timeout is cancelled. An error that no serial order has is a finding.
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
        try await race(a, b, setup: setup, observe: observe, refusals: { _ in false }, options: options)
    }

    /// Also judges what the callers throw and return. Their answers are compared by their descriptions.
    /// - Parameter refusals: Whether a caller may refuse its work with this error. Any other error that no serial order
    ///   has is a finding.
    public func race<Answer, State: Equatable & Sendable>(
        _ a: @escaping @Sendable (RaceAddresses) async throws -> Answer,
        _ b: @escaping @Sendable (RaceAddresses) async throws -> Answer,
        setup: @escaping @Sendable (RaceAddresses) async throws -> Void,
        observe: @escaping @Sendable (RaceAddresses) async throws -> State,
        refusals: @escaping @Sendable (any Error) -> Bool, options: RaceOptions = RaceOptions()
    ) async throws -> RaceReport {
        let states = StateTexts<State>()
        let subject = ClosureSubject(isRefusal: refusals) { part in
            let addresses: RaceAddresses = self.addresses(for: part)
            switch part {
            case .setup:
                try await setup(addresses)
                return nil
            case .a, .b:
                let answer = try await (part == .a ? a : b)(addresses)
                return answer is Void ? nil : String(describing: answer)
            case .observe: return await states.text(of: try await observe(addresses))
            }
        }
        return try await RaceSearch.run(subject, on: self, options)
    }
}

private struct ClosureSubject: RaceSubject {
    let spelling: OptionSpelling = .swift
    let running: RunningParts = .init()
    let isRefusal: @Sendable (any Error) -> Bool
    let body: @Sendable (RacePart) async throws -> String?

    func perform(_ part: RacePart) async -> PartResult {
        await running.run(part) {
            do { return PartResult(value: try await body(part)) } catch {
                let refuses: Bool = isRefusal(error) || Self.isLostLease(error)
                return PartResult(error: "\(error)", errorType: Self.type(of: error), isRefusal: refuses)
            }
        }
    }

    func crash(_ caller: Racer) { running.cancel(caller) }

    /// A fence refuses with these errors.
    private static func isLostLease(_ error: any Error) -> Bool {
        switch error {
        case LockError.lost, ResourceError.stale: true
        default: false
        }
    }

    /// Each case of an enum counts as a type.
    private static func type(of error: any Error) -> String {
        let mirror = Mirror(reflecting: error)
        guard mirror.displayStyle == .enum else { return "\(mirror.subjectType)" }
        return "\(mirror.subjectType).\(mirror.children.first?.label ?? "\(error)")"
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
