/// The version of a name, as the lock nodes have it. `docs/model/versions.pml` checks the protocol.
///
/// Each node keeps a random stamp for the name, and replaces it after every write. A write reaches a majority, and any
/// two majorities share a node. So nobody has written while a majority still has the stamps of a version.
package struct NameVersion: Sendable, Hashable {
    /// For each node, its epoch and its stamp. Empty for a node that gave none.
    private let stamps: [String]

    /// A version that is never current.
    package static let lost: NameVersion = NameVersion(stamps: [])

    package init(stamps: [String]) { self.stamps = stamps }

    /// - Parameter text: In the form of ``text``.
    package init(text: String) {
        stamps = text.isEmpty ? [] : text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
    }

    package var text: String { stamps.joined(separator: ",") }

    /// Whether too few nodes gave a stamp, so that the version matches no other.
    package var isLost: Bool { !matches(self) }

    /// Whether nobody has written between the two versions.
    package func matches(_ other: NameVersion) -> Bool {
        guard !stamps.isEmpty, stamps.count == other.stamps.count else { return false }
        return zip(stamps, other.stamps).count { !$0.isEmpty && $0 == $1 } >= Quorum(nodes: stamps.count).majority
    }

    /// The version that is current only while both are.
    package func intersection(_ other: NameVersion) -> NameVersion {
        stamps.count == other.stamps.count
            ? NameVersion(stamps: zip(stamps, other.stamps).map { $0 == $1 ? $0 : "" }) : .lost
    }

    /// Whether a majority has another stamp in the same epoch. The stamps have then been replaced or have expired.
    package func isReplaced(by other: NameVersion) -> Bool {
        guard !stamps.isEmpty, stamps.count == other.stamps.count else { return false }
        let replaced: Int = zip(stamps, other.stamps).count { old, new in
            !old.isEmpty && old != new && old.prefix { $0 != "." } == new.prefix { $0 != "." }
        }
        return replaced >= Quorum(nodes: stamps.count).majority
    }

    /// A node that may have lost data may have gone back to an old stamp. It begins a new epoch, and a stamp counts
    /// only with its epoch.
    package static func stamp(_ text: String, in epoch: String) -> String { text.isEmpty ? "" : "\(epoch).\(text)" }
}
