/// Remembers why a run makes each call, for a database that stores results by idempotency key.
///
/// Such a key is a position. After a restore of the store, or in a later run with the same id, another call has it.
struct CallOrigins: Sendable {
    /// The input of the run, or an event that it has received.
    struct Cause: Sendable {
        /// The first call that was asked for after it.
        let firstCall: CallPlace
        let content: JSONValue
    }

    private(set) var causes: [Cause] = []
    /// The first run of the chain, if this one continues another.
    private(set) var chain: String?
    /// For each database, the proof of the run's last write there. Clients choose both texts.
    private(set) var receipts: [String: JSONValue] = [:]

    init() {}

    init(_ request: RunRequest) {
        chain = request.link?.first
        // Code that repeats its lost steps may give a child or a successor another input, such as a new random id.
        let isDerived: Bool = request.inherited != nil || request.link != nil
        let content: JSONValue = [.string(request.input), JSONValue(texts: request.context.values)]
        causes = [Cause(firstCall: CallPlace(step: 0, index: 0), content: isDerived ? .null : content)]
    }

    mutating func add(_ outcome: CallOutcome, _ details: CallDetails, nextCall: CallPlace) {
        guard case .succeeded(let result) = outcome else { return }
        if details.hasReceived { causes.append(Cause(firstCall: nextCall, content: result)) }
        if let newer = details.type?["receipts"]?.object { receipts.merge(newer) { $1 } }
    }
}

/// Tells a call from the others that have had its idempotency key. All attempts of a call have the same digests.
package struct CallOrigin: Sendable {
    fileprivate let cause: CallOrigins.Cause
    fileprivate let chain: String
    fileprivate let place: CallPlace
    fileprivate let wanted: ToolCall
    fileprivate let receipts: [String: JSONValue]
    /// Whether a person has allowed this attempt after a question about its outcome.
    fileprivate let isCleared: Bool

    package var json: JSONValue {
        var members: [String: JSONValue] = [
            "cause": Self.digest(cause.content), "arguments": Self.digest(.texts([wanted.tool, wanted.arguments])),
            "receipts": .object(receipts), "cleared": .bool(isCleared),
        ]
        // A request that its sender repeats after a restore may arrive at another position.
        if let request = cause.content["request"]?.string {
            let steps: Int = place.step - cause.firstCall.step
            let index: Int = steps == 0 ? place.index - cause.firstCall.index : place.index
            members["request"] = .string("\(chain):\(steps):\(index)/request \(request)")
        }
        return .object(members)
    }

    private static func digest(_ value: JSONValue) -> JSONValue {
        .string(String(RunNames.digest(value.text).prefix(32)))
    }
}

extension CallTable {
    package func origin(of index: Int, in run: String) -> CallOrigin? {
        origins.causes.last { $0.firstCall <= place(index) }.map { cause in
            CallOrigin(
                cause: cause, chain: origins.chain ?? run, place: place(index), wanted: self[index].wanted,
                receipts: origins.receipts, isCleared: self[index].attempts.doubt == .cleared)
        }
    }
}
