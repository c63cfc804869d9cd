/// The share of a cap that one call needs.
package struct CapClaim: Sendable, Hashable {
    package let cap: EffectCap
    /// See ``EffectCap/ledger(of:)``.
    package let ledger: String
    package let amount: Double
    /// Whether a person has permitted the call beyond the cap. It still counts.
    package var isWaived: Bool = false

    /// The store adds whole millionths, so that its totals never drift.
    package static func units(_ amount: Double) -> Double {
        amount > 0 ? max(1, (min(amount, 2 * EffectCap.largest) * 1e6).rounded()) : 0
    }

    package static func amount(units: Double) -> Double { units / 1e6 }
}

/// Says where a call may have reserved its shares of caps. The journal has it before the call reserves anything, so
/// that every later worker can give the shares back.
public struct CapReservation: Sendable, Hashable {
    /// Random. Once it was given back, nobody can reserve under it again.
    package let id: String
    package let ledgers: Set<String>

    package init(id: String, ledgers: Set<String>) {
        self.id = id
        self.ledgers = ledgers
    }

    var json: JSONValue { ["id": .string(id), "ledgers": .texts(ledgers.sorted())] }

    init?(stored json: JSONValue?) {
        guard let json, let id = json["id"]?.string else { return nil }
        self.init(id: id, ledgers: Set(json.texts("ledgers")))
    }
}
