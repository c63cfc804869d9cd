extension Diagnosis {
    /// What was checked.
    public enum Check: String, Sendable, Hashable, Codable, CaseIterable {
        case reachable, latency, version, mode, role, replicas, ancestry, eviction, memory, persistence, disk, clock
        case record, admission, keys, size, scripts, access
        /// Checks of the cluster as a whole.
        case identity, quorum, descriptor, clocks, floors
    }

    /// The result of one check.
    public struct Finding: Sendable, Hashable {
        public var check: Check
        public var severity: Severity
        /// The node's place in the configuration; nil for the cluster as a whole.
        public var node: Int?
        /// What was found.
        public var what: String
        /// Why it matters; empty if all is well.
        public var why: String
        /// What to do; empty if there is nothing to do.
        public var remedy: String
        /// The command that does it, if there is one. For a `holdfast` command the user must add the nodes.
        public var command: String?
    }

    /// The state of one node.
    public struct Node: Sendable, Hashable {
        /// The node's place in the configuration.
        public var index: Int
        /// `host:port` or a socket's path.
        public var server: String
        /// The addresses that the cluster has recorded for this place.
        public var addresses: [String] = []
        /// Why the node could not be examined; nil if it answered as a Redis server.
        public var failure: String?
        public var version: String?
        public var uptime: Duration?
        /// The shortest of several round trips.
        public var roundTrip: Duration?
        /// How far its clock is ahead of this machine's, give or take half a round trip.
        public var clockAhead: Duration?
        /// Whether the node votes: it is admitted, and listed at its place in this cluster.
        public var votes = false
        /// Why the node does not vote; nil if it votes, or if that is not known.
        public var standing: String?
        /// How long the node must wait until it may be admitted; nil if it need not wait, or if that is not known.
        public var waits: Duration?
        /// The number of locks that the node holds, of all clients.
        public var locks = 0
        /// The number of fencing counters.
        public var counters = 0
        /// Whether all keys were counted. Otherwise `locks` and `counters` are too low.
        public var isCounted = false
        public var floor: Int64?
        public var high: Int64?
    }
}

/// Collects the findings about one node, or about the cluster.
struct Findings {
    private(set) var all: [Diagnosis.Finding] = []
    let node: Int?

    mutating func ok(_ check: Diagnosis.Check, _ what: String) {
        all.append(.init(check: check, severity: .ok, node: node, what: what, why: "", remedy: "", command: nil))
    }

    mutating func add(
        _ severity: Diagnosis.Severity, _ check: Diagnosis.Check, _ what: String, why: String, remedy: String,
        command: String? = nil
    ) {
        all.append(
            .init(
                check: check, severity: severity, node: node, what: what, why: why, remedy: remedy, command: command))
    }
}
