/// The requests for effects that the services of one run have served, and what each of them did.
struct EffectLog: Sendable {
    enum Result: Sendable, Equatable {
        /// The effect happened. The number counts the effects of the run.
        case done(Int)
        /// The service knew the key from this effect, and did nothing.
        case replayed(Int)
        /// The service knew the key from another effect, and refused.
        case conflict
    }

    struct Entry: Sendable {
        let call: ServiceCall
        let result: Result

        var isDone: Bool { if case .done = result { true } else { false } }
    }

    private(set) var entries: [Entry] = []
    /// The number of effects that have happened.
    private(set) var count: Int = 0
    /// By service and key.
    private var known: [[String]: (identity: String, number: Int)] = [:]

    func knowsKey(of call: ServiceCall) -> Bool { call.key.flatMap { known[[call.route.variable, $0]] } != nil }

    mutating func apply(_ call: ServiceCall) -> Result {
        let scope: [String]? = call.key.map { [call.route.variable, $0] }
        let result: Result
        if let scope, let first = known[scope] {
            result = first.identity == call.identity ? .replayed(first.number) : .conflict
        } else {
            count += 1
            result = .done(count)
            if let scope { known[scope] = (call.identity, count) }
        }
        entries.append(Entry(call: call, result: result))
        return result
    }
}
