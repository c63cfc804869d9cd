/// The plan of one run: who takes the first steps. A caller's start is its first step.
struct Interleaving: Sendable, Equatable {
    private static let expirySuffix: String = "-expiry"

    var steps: [Racer]
    /// Whether the leases of the first caller expire before the second one starts.
    var expires: Bool = false

    /// Such as `a3b1` or `b2a1-expiry`.
    var name: String {
        var name: String = ""
        var rest: ArraySlice<Racer> = steps[...]
        while let caller = rest.first {
            let count: Int = rest.prefix { $0 == caller }.count
            name += "\(caller.rawValue)\(count)"
            rest = rest.dropFirst(count)
        }
        return name + (expires ? Self.expirySuffix : "")
    }
}

extension Interleaving {
    init?(name: String) {
        steps = name.prefix(200).matches(of: /([ab])([0-9]{1,4})/).flatMap { match in
            Array(repeating: match.1 == "a" ? Racer.a : .b, count: Int(match.2) ?? 0)
        }
        expires = name.hasSuffix(Self.expirySuffix)
        guard Set(steps).count == 2, self.name == name else { return nil }
    }
}
