/// Something that was released and is gone or has changed, or a demand that is new.
struct Break: Hashable, Sendable, CustomStringConvertible {
    /// Names it in one line: in the message, and in the changelog's ``UpgradeSteps``.
    var name: String
    var explanation: String
    /// Whether there is something of the same name still, or was before.
    var isRespelled = false

    var description: String { "\(name)\n        \(explanation)" }
}

extension Interface {
    /// The breaks for those who rely on this interface when it becomes `present`. Additions are none, except demands.
    ///
    /// - Parameters:
    ///   - area: What the interface belongs to, such as a module.
    ///   - serves: Whether a present line does for those who rely on a released one.
    func breaks(
        in present: Interface, of area: String,
        serves: (_ present: String, _ released: String) -> Bool = { $0 == $1 }
    ) -> [Break] {
        if present.places.isEmpty, !places.isEmpty { return [Break(name: area, explanation: "is gone")] }
        return places.sorted { $0.key < $1.key }.flatMap { place, released in
            guard let lines = present.places[place] else {
                return [Break(name: "\(area), \(place)", explanation: "is gone, or has become something else")]
            }
            return Self.breaks(released, lines, of: "\(area), \(place)", serves: serves)
        }
    }

    private static func breaks(
        _ released: Set<String>, _ present: Set<String>, of place: String,
        serves: (_ present: String, _ released: String) -> Bool
    ) -> [Break] {
        let promises = Set(present.map(promise))
        let lost = Set(released.map(promise)).subtracting(promises)
            .filter { promise in !promises.contains { serves($0, promise) } }
        var replacements: Set<String> = []
        let gone = lost.sorted().map { promise in
            let namesakes = present.subtracting(released).filter { subject($0) == subject(promise) }
            replacements.formUnion(namesakes)
            let instead = namesakes.isEmpty ? "" : "; now there is " + namesakes.sorted().joined(separator: ", ")
            return Break(
                name: place + (promise.hasPrefix(": ") ? promise : ": \(promise)"), explanation: "is gone" + instead,
                isRespelled: !namesakes.isEmpty)
        }
        let demands = present.subtracting(released).subtracting(replacements).filter { $0.hasPrefix(demand) }
        return gone
            + demands.sorted().map { demand in
                Break(
                    name: "\(place): \(demand)", explanation: "is new, and breaks \(sufferers(demand))",
                    isRespelled: released.contains { subject($0) == subject(demand) })
            }
    }

    /// The subject of a line, without its details: `func acquire`, `--order`.
    private static func subject(_ line: String) -> Substring {
        line.hasPrefix(": ") ? line[...] : promise(line).prefix { !"(<:=".contains($0) }
    }

    private static func sufferers(_ line: String) -> String {
        if line.hasPrefix("\(demand)case ") { return "switches over all cases" }
        let isArgument = line.hasPrefix("\(demand)-") || line.hasPrefix("\(demand)argument ")
        return isArgument ? "calls" : "types that conform"
    }
}
