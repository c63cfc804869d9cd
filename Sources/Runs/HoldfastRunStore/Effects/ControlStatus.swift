/// The switches and caps that hold now.
public struct ControlStatus: Sendable, Hashable {
    public let switches: [EffectSwitch]
    public let caps: [EffectCap]
    /// The amount used of each cap that has one total, by the cap's name.
    public let totals: [String: Double]
    /// How many runs wait because of a switch.
    public let heldRuns: Int
    /// The held calls of up to 200 of these runs, the oldest first.
    public let held: [RecordedEffect]
    /// Say where the switches and caps do not hold.
    public let warnings: [String]

    package var json: JSONValue {
        let list: [JSONValue] = caps.map { cap in
            .object(cap.members.merging(["total": totals[cap.name].map(JSONValue.number) ?? .null]) { $1 })
        }
        return [
            "switches": .array(switches.map(\.json)), "caps": .array(list), "held_runs": .integer(Int64(heldRuns)),
            "warnings": .texts(warnings), "held": .array(held.map(\.json)),
        ]
    }
}

/// The report that an operator gets after setting a switch or a cap.
public struct ControlChange: Sendable, Hashable {
    /// The effects of a switch's scope that had begun before it, and have not ended.
    public var inFlight: [RecordedEffect] = []
    /// Name each part of the scope that matches nothing, and each worker that would ignore the change.
    public var warnings: [String]
    /// The held calls that `allow` has released, of up to 200 runs.
    public var released: [RecordedEffect] = []
    /// The cap that had the same name before, if it was another one.
    public var previous: EffectCap?

    package var json: JSONValue {
        [
            "in_flight": .array(inFlight.map(\.json)), "warnings": .texts(warnings),
            "released": .array(released.map(\.json)), "previous": previous.map { .object($0.members) } ?? .null,
        ]
    }
}
