package import HoldfastRuntime

/// An entry of the journal about the ``LookUp`` of a call.
public struct LookUpEvent: Sendable, Hashable {
    package enum Kind: Sendable, Hashable {
        /// This process makes the attempt that the next entry records; see ``ProcessWatch``.
        case sender(String)
        case planned(LookUpPlan)
        /// The call has taken effect, and its end follows. If the store had lost it, `lost` tells which call it was.
        case found(lost: LostCalls.Found?)
        /// The last attempt had no effect, and can have none any more.
        case absent
    }

    package let kind: Kind

    package init(_ kind: Kind) { self.kind = kind }

    /// A description of the event for people. Nil if they need not know.
    public var summary: String? {
        switch kind {
        case .sender: nil
        case .planned(let plan): plan.said.map { "the look-up \($0), and is repeated" } ?? "the outcome is looked up"
        case .found(let lost): "settled by look-up" + (lost.map { ": the store had lost it as call \($0.place)" } ?? "")
        case .absent: "the look-up shows that the attempt had no effect"
        }
    }
}

/// The next look-up of a call whose outcome is unknown.
package struct LookUpPlan: Sendable, Hashable {
    /// Why the outcome is unknown.
    var reason: String
    /// From this time on the last attempt cannot land. Nil as long as its sender is not known to have stopped.
    var quiet: WallTime?
    /// Nil means at once.
    package var due: WallTime?
    /// The look-ups that decided nothing, although they did not come too early.
    var tries: Int = 0
    /// The last look-up's answer, as the predicate of a sentence.
    var said: String?
}

/// The facts about a call's attempts that its look-up needs.
package struct LookUpFacts: Sendable, Hashable {
    /// The process of the last attempt, and that of the attempt which the next entry records.
    package var sender: String?
    var nextSender: String?
    /// Whether an attempt before the last one may still land.
    var hasEarlierDoubt: Bool = false
    var isFound: Bool = false
}

extension LookUpEvent {
    var members: [String: JSONValue] {
        var members: [String: JSONValue] = [:]
        switch kind {
        case .sender(let process): members = ["state": "sender", "process": .string(process)]
        case .planned(let plan):
            members = ["state": "planned", "unknown": .string(plan.reason), "tries": .integer(Int64(plan.tries))]
            members["quiet"] = plan.quiet.map { .integer($0.microseconds) }
            members["due"] = plan.due.map { .integer($0.microseconds) }
            members["said"] = plan.said.map { .string($0) }
        case .found(let lost):
            members = ["state": "found"]
            members["lostCall"] = lost.map { .string($0.place.description) }
            members["lost"] = lost.map { .array($0.activations.map { .integer($0.microseconds) }) }
        case .absent: members = ["state": "absent"]
        }
        return members
    }

    package init(_ reader: RunReader) throws(RunError) {
        let json: JSONValue = reader.json
        func time(_ value: JSONValue?) -> WallTime? { value?.integer.map { WallTime(microseconds: $0) } }
        switch try reader.string("state") {
        case "sender": kind = .sender(try reader.string("process"))
        case "planned":
            kind = .planned(
                LookUpPlan(
                    reason: try reader.string("unknown"), quiet: time(json["quiet"]), due: time(json["due"]),
                    tries: try reader.int("tries"), said: json["said"]?.string))
        case "found":
            let activations: [WallTime] = (json["lost"]?.array ?? []).compactMap { time($0) }
            let place: CallPlace? = json["lostCall"]?.string.flatMap { CallPlace($0) }
            kind = .found(lost: place.map { LostCalls.Found(place: $0, activations: activations) })
        case "absent": kind = .absent
        default: throw reader.missing("state")
        }
    }
}
