/// The plan of one run: who takes the first steps. A caller's start is its first step.
struct Interleaving: Sendable, Equatable {
    var steps: [Racer]
    var fault: RaceFault?
    /// How many lock nodes the first caller's last command before the switch reaches; nil for all.
    var reach: Int?
    /// After how many steps the fault happens, if that is before the first switch.
    var moment: Int?
    /// Whether the other caller has run to its end before, so that the fault strikes the path of a second call.
    var isSecond: Bool = false
    /// Whether the first caller goes on and loses its next reply. The other one runs only if that makes it fail.
    var losesReply: Bool = false
    /// Whether the other caller starts at once after the crash, while the leases of the first one last.
    var isEarly: Bool = false

    var first: Racer { steps[0] }
    /// The number of steps before the first switch.
    var lead: Int { steps.prefix { $0 == first }.count }

    func isFaultDue(after taken: [Racer]) -> Bool {
        (isSecond ? taken.count { $0 == first } : taken.count) == moment ?? lead
    }

    /// Such as `a3b1`, `b2a1-expiry`, `a2b1-reach3-restart`, `a4b1-key-expiry-at2` or `b-then-a2-crash`.
    var name: String {
        var name: String = ""
        var rest: ArraySlice<Racer> = steps[...]
        while let caller = rest.first {
            let count: Int = rest.prefix { $0 == caller }.count
            name += "\(caller.rawValue)\(count)"
            rest = rest.dropFirst(count)
        }
        if isSecond { name = "\(first.other.rawValue)-then-\(first.rawValue)\(lead)" }
        let trouble = losesReply ? "lost-reply" : fault?.rawValue
        let early = isEarly ? "early" : nil
        let parts: [String?] = [name, reach.map { "reach\($0)" }, trouble, moment.map { "at\($0)" }, early]
        return parts.compactMap(\.self).joined(separator: "-")
    }
}

extension Interleaving {
    /// The caller takes so many steps, and then the other one starts.
    init(_ caller: Racer, _ count: Int, fault: RaceFault? = nil, reach: Int? = nil, moment: Int? = nil) {
        self.init(steps: Array(repeating: caller, count: count) + [caller.other], fault: fault, reach: reach)
        self.moment = moment
    }

    init?(name: String) {
        steps = name.prefix(200).matches(of: /([ab])([0-9]{1,4})/).flatMap { match in
            Array(repeating: match.1 == "a" ? Racer.a : .b, count: Int(match.2) ?? 0)
        }
        fault = name.firstMatch(of: /-([a-z-]+?)(?:-at[0-9]+|-early)?$/).flatMap { RaceFault(rawValue: String($0.1)) }
        isEarly = name.hasSuffix("-crash-early")
        losesReply = name.hasSuffix("-lost-reply")
        reach = name.firstMatch(of: /-reach([1-9])/).flatMap { Int($0.1) }
        moment = name.firstMatch(of: /-at([1-9][0-9]{0,3})/).flatMap { Int($0.1) }
        isSecond = name.prefixMatch(of: /[ab]-then-/) != nil && fault != nil
        if isSecond, let caller = steps.first { steps.append(caller.other) }
        guard Set(steps).count == 2, self.name == name, moment ?? 0 <= lead else { return nil }
    }
}
