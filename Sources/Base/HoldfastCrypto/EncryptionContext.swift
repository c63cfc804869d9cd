/// The place for which a value is encrypted. The tag covers it, so a value that was copied elsewhere does not open.
///
/// The texts are part of the stored format.
package struct EncryptionContext: Sendable {
    let text: String

    private init(_ text: String) { self.text = text }

    /// The store chooses the runs for these kinds, such as the newest of a chain, so they are tied to no run.
    private static let routedKinds: Set<String> = ["cancelled", "reopened", "requested", "said", "sent"]

    package static func entry(_ kind: String, of run: String) -> Self {
        Self(routedKinds.contains(kind) ? "entry \(kind)" : "entry \(kind) \(run)")
    }

    /// What lists show of a run's input and of its failure.
    package static func preview(of run: String) -> Self { Self("preview \(run)") }
    package static func stream(of run: String) -> Self { Self("stream \(run)") }
    package static func file(of run: String) -> Self { Self("file \(run)") }
    package static func memory(ofThread thread: String) -> Self { Self("memory \(thread)") }
    package static func read(_ key: String) -> Self { Self("read \(key)") }
    package static func value(_ key: String, ofMap map: String) -> Self { Self("map \(map.utf8.count) \(map) \(key)") }
    package static func fact(in namespace: String) -> Self { Self("fact \(namespace)") }
    package static func vector(in namespace: String) -> Self { Self("vector \(namespace)") }
    /// The store copies secrets to successors and children.
    package static let secrets: Self = Self("secrets")
    package static let schedule: Self = Self("schedule")
    package static let outbox = Self("outbox")
}
