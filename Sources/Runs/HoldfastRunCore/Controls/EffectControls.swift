/// All switches and caps of an installation. Each partition of the store has a copy.
package struct EffectControls: Sendable, Hashable {
    /// Each call with an effect is compared with all switches and all caps.
    package static let most: Int = 1000

    package var switches: [EffectSwitch] = []
    package var caps: [EffectCap] = []
    /// The names of the caps that an operator has set. A program can tighten these, and cannot loosen them.
    package var operatorsCaps: Set<String> = []
    /// Grows with each change, so that controls which return to an earlier state get another digest.
    package var revision: Int64 = 0
    /// Stands for the stored text. It is empty if there is none.
    package private(set) var digest: String = ""

    package var isEmpty: Bool { switches.isEmpty && caps.isEmpty }

    package init() {}

    /// - Parameter text: Empty if nothing is stored.
    package init(stored text: String) throws(RunError) {
        if text.isEmpty { return }
        guard let json = try? JSONValue(text: text), let revision = json["revision"]?.integer else {
            throw .damaged("the switches and caps of the store cannot be read")
        }
        self.revision = revision
        operatorsCaps = Set(json.texts("operators"))
        digest = Self.digest(of: text)
        switches = try (json["switches"]?.array ?? []).map(EffectSwitch.init(stored:))
        caps = try (json["caps"]?.array ?? []).map { cap throws(RunError) in try EffectCap(cap) }
    }

    package var text: String {
        let json: JSONValue = [
            "revision": .integer(revision), "switches": .array(switches.map(\.json)),
            "caps": .array(caps.map { .object($0.members) }), "operators": .texts(operatorsCaps.sorted()),
        ]
        return json.text
    }

    package static func digest(of text: String) -> String { String(RunNames.digest(text).prefix(16)) }
}
