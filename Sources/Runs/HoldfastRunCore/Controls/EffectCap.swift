import HoldfastRuntime

/// A bound on the effects of all runs together. A call that would exceed it waits for a person.
///
///     EffectCap("refunds", on: EffectScope(tool: "refund"), .sum(of: "cents", within: .seconds(3600)), most: 5000)
///
/// An amount is a number from 0 upwards, or a text of decimal digits, and may come from a default of the tool. A call
/// reserves its amount in all matching caps before its first attempt. It gives the amount back if it ends without an
/// effect, or waits before it has had one. A call that an operator has permitted beyond the cap still counts.
public struct EffectCap: Sendable, Hashable {
    public enum Measure: Sendable, Hashable {
        /// The calls that have begun within this time.
        case calls(within: Duration)
        /// The sum of one argument of these calls, such as `cents` or `order.cents`.
        case sum(of: String, within: Duration)
        /// The rows that one transaction step inserts, changes and deletes.
        case rows
    }

    /// Up to here the store adds whole amounts exactly.
    static let largest: Double = 1e11
    private static let longestWindow: Duration = .seconds(400 * 86_400)
    private static let contextPrefix: String = "context."

    /// 1 to 64 letters, digits and `_ . -`. A cap replaces the one with its name.
    public var name: String
    public var scope: EffectScope
    public var measure: Measure
    public var most: Double
    /// Gives each value of an argument, or of `context.NAME`, its own total.
    public var each: String?

    public init(_ name: String, on scope: EffectScope, _ measure: Measure, most: Double, each: String? = nil) {
        self.name = name
        self.scope = scope
        self.measure = measure
        self.most = most
        self.each = each
    }

    package var window: Duration? {
        switch measure {
        case .calls(let window), .sum(_, let window): window
        case .rows: nil
        }
    }

    /// The bound in words, such as "5000 of cents within 1 h".
    package var bound: String {
        let group: String = each.map { " for each \($0)" } ?? ""
        return switch measure {
        case .calls(let window): "\(most.plain) calls within \(window.words)\(group)"
        case .sum(let argument, let window): "\(most.plain) of \(argument) within \(window.words)\(group)"
        case .rows: "\(most.plain) rows in one transaction"
        }
    }

    package func check() throws(RunError) {
        try scope.check()
        guard name.wholeMatch(of: /[A-Za-z0-9_.\-]{1,64}/) != nil else {
            throw .invalid("\(name.excerpt) cannot name a cap: use 1 to 64 letters, digits and _ . -")
        }
        guard (0...Self.largest).contains(most) else { throw .invalid("a cap must be 0 to \(Self.largest.plain)") }
        if let window, !(.seconds(1)...Self.longestWindow).contains(window) {
            throw .invalid("the window of a cap must be 1 second to 400 days")
        }
        if measure == .rows, each != nil { throw .invalid("a cap on rows holds for one transaction: leave out 'each'") }
        if scope.tool == nil, let argument = argumentPaths.first {
            throw .invalid("name the tool that has the argument \(argument.excerpt), or write context.NAME in 'each'")
        }
        guard [summed, each].allSatisfy({ (1...200).contains($0?.utf8.count ?? 1) }) else {
            throw .invalid("the name of an argument must have 1 to 200 bytes")
        }
    }

    /// The arguments that decide a call's share.
    var argumentPaths: [String] {
        [summed, each?.hasPrefix(Self.contextPrefix) == true ? nil : each].compactMap(\.self)
    }

    /// Whether this cap allows nothing that the other one forbids.
    package func isAsTight(as other: EffectCap) -> Bool {
        ledger(of: "") == other.ledger(of: "") && (measure == .rows) == (other.measure == .rows) && most <= other.most
            && window ?? .zero >= other.window ?? .zero
    }

    /// The amount that an effect adds to the cap's sum. Nil if the cap has no sum.
    package func amount(of effect: RecordedEffect) -> Double? {
        summed == nil ? nil : (try? claim(effect.arguments, RunContext(effect.context)))?.amount
    }

    package var summed: String? { if case .sum(let argument, _) = measure { argument } else { nil } }

    /// Names the total of a group. A new limit or window keeps it. It holds no value, because those may be encrypted.
    package func ledger(of group: String) -> String {
        let identity: JSONValue = [.object(scope.members), .texts([name, summed ?? "", each ?? "", group])]
        return String(RunNames.digest(identity.text).prefix(32))
    }

    struct Uncountable: Error { let reason: String }

    /// The share of the cap that a call needs.
    func claim(_ arguments: JSONValue, _ context: RunContext) throws(Uncountable) -> CapClaim {
        var group: String = ""
        if let each {
            let value: JSONValue? =
                each.hasPrefix(Self.contextPrefix)
                ? context.values[String(each.dropFirst(Self.contextPrefix.count))].map(JSONValue.string)
                : Self.argument(each, in: arguments)
            guard let text = value?.string ?? value?.double?.plain ?? value?.bool?.description else {
                throw Uncountable(reason: "it has no \(each)")
            }
            group = text
        }
        guard let summed else { return CapClaim(cap: self, ledger: ledger(of: group), amount: 1) }
        let given: JSONValue? = Self.argument(summed, in: arguments)
        // Decimal numbers travel as texts.
        let decimal: Double? = given?.string.flatMap {
            $0.wholeMatch(of: /[0-9]+(\.[0-9]+)?/) == nil ? nil : Double($0)
        }
        guard let amount = given?.double ?? decimal, amount >= 0 else {
            throw Uncountable(reason: "its \(summed) is \(given == nil ? "missing" : "no number from 0 upwards")")
        }
        return CapClaim(cap: self, ledger: ledger(of: group), amount: amount)
    }

    static func argument(_ path: String, in arguments: JSONValue) -> JSONValue? {
        arguments.given(path) ?? path.split(separator: ".").reduce(Optional(arguments)) { $0?.given(String($1)) }
    }
}

/// The form that the store, the bridge and the gateway share.
extension EffectCap {
    package var members: [String: JSONValue] {
        let own: [String: JSONValue] = [
            "name": .string(name), "most": .number(most), "rows": .bool(measure == .rows),
            "sum": summed.map(JSONValue.string) ?? .null, "each": each.map(JSONValue.string) ?? .null,
            "within": window.map { .number($0.seconds) } ?? .null,
        ]
        return own.merging(scope.members) { $1 }
    }

    package init(_ json: JSONValue) throws(RunError) {
        guard let most = json["most"]?.double else { throw .invalid("a cap needs the number 'most'") }
        let summed: String? = try json.givenText("sum")
        let measure: Measure
        if json["rows"] == true {
            guard summed == nil, json.given("within") == nil else {
                throw .invalid("a cap on rows holds for one transaction: leave out 'sum' and 'within'")
            }
            measure = .rows
        } else if let seconds = json["within"]?.double, (0...1e9).contains(seconds) {
            measure = summed.map { .sum(of: $0, within: .seconds(seconds)) } ?? .calls(within: .seconds(seconds))
        } else {
            throw .invalid("a cap on calls or on a sum needs its window in 'within'")
        }
        let name: String = try json.givenText("name") ?? ""
        self.init(name, on: try EffectScope(json), measure, most: most, each: try json.givenText("each"))
        try check()
    }
}

extension Duration {
    fileprivate var words: String {
        let units: [(seconds: Double, name: String)] = [(86_400, "d"), (3600, "h"), (60, "min")]
        let unit: (seconds: Double, name: String) =
            units.first { seconds.truncatingRemainder(dividingBy: $0.seconds) == 0 } ?? (1, "s")
        return "\((seconds / unit.seconds).plain) \(unit.name)"
    }
}

extension Double {
    /// Without a fraction if the number has none.
    package var plain: String { Int64(exactly: self).map(String.init) ?? description }
}
