/// The latest known server of each place. Every node stores one, and the entry of its own place is its own identity.
///
/// This is the crash vector of Michael, Ports, Sharma and Szekeres (Recovering Shared Objects Without Stable Storage,
/// DISC 2017). `docs/model/members.pml` checks how it is used.
struct Membership: Sendable, Equatable {
    private var successors: [Int: ServerID] = [:]

    init() {}

    /// Reads ``text``.
    init(text: String) {
        for entry in text.split(separator: " ") {
            let parts = entry.split(separator: "=")
            if parts.count == 2, let place = Int(parts[0]), let server = ServerID(parts[1]) { self[place] = server }
        }
    }

    /// Everything that any of the nodes of a cluster knows.
    init(knownTo records: some Sequence<NodeRecord>, in cluster: ClusterDescriptor) {
        for record in records where record.clusterID == cluster.id { merge(record.members) }
    }

    subscript(place: Int) -> ServerID {
        get { successors[place] ?? .original }
        set { successors[place] = newValue == .original ? nil : newValue }
    }

    /// ` PLACE=IDENTITY` for each place that no longer has its original server. It is empty in most clusters.
    var text: String { successors.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value.text)" }.joined() }

    mutating func merge(_ other: Membership) { successors.merge(other.successors, uniquingKeysWith: max) }

    /// Whether a later server has the place of the one with this record.
    func supersedes(_ record: NodeRecord, at place: Int) -> Bool { record.members[place] < self[place] }
}
