package import HoldfastChaos
package import HoldfastCluster
import HoldfastRuntime

/// A fault of the servers in the middle of a benchmark. It begins after a third of the time.
package struct BenchFault: Sendable {
    package enum Kind: String, Sendable, CaseIterable {
        /// SIGKILL. The servers start again with their data after two thirds of the time.
        case kill
        /// SIGSTOP, until two thirds of the time are over.
        case pause
        /// SIGKILL of the store's primary. The fault ends when the Sentinels have promoted a replica.
        case failover
    }

    /// The actions and their times, in seconds from the start of the load.
    package struct Record: Sendable, Encodable {
        package var what: String
        package var began: Double
        package var ended: Double

        private enum CodingKeys: String, CodingKey {
            case what
            case began = "began_s"
            case ended = "ended_s"
        }
    }

    private enum Target: Sendable {
        case servers([ClusterMember], of: LocalCluster)
        case links(Proxies, count: Int)
    }

    private let kind: Kind
    private let target: Target
    /// The servers that are struck, in words.
    private let whom: String
    private let runtime: any Runtime = LiveRuntime()

    /// Strikes processes.
    /// - Parameter count: The number of lock nodes to strike. In a cluster without any, the store is struck.
    /// - Parameter used: The number of lock nodes that the clients use, if those are not all.
    package init(_ kind: Kind, count: Int = 1, of cluster: LocalCluster, used: Int? = nil) {
        self.kind = kind
        let nodes: [ClusterMember] = cluster.nodes
        target = .servers(
            nodes.isEmpty ? [cluster.primary].compactMap(\.self) : Array(nodes.prefix(count)), of: cluster)
        whom = nodes.isEmpty ? "the store" : "\(count) of \(used ?? nodes.count) lock nodes"
    }

    /// Strikes the links to the servers. That harms no server, and can be repeated.
    /// - Parameter count: The number of lock nodes to strike; nil for a store.
    package init(_ kind: Kind, count: Int?, in links: Proxies) {
        self.kind = kind
        target = .links(links, count: count ?? 1)
        whom = count.map { "\($0) of \(links.urls.count) lock nodes" } ?? "the store"
    }

    func strike(from start: Instant, for span: Duration) async throws -> Record {
        try await runtime.sleep(until: start.advanced(by: span / 3))
        switch target {
        case .servers(let victims, let cluster): return try await strike(victims, of: cluster, from: start, for: span)
        case .links(let links, let count):
            try await links.set(kind == .pause ? .stall : .cut, on: 0..<count)
            let began: Instant = runtime.now
            try await runtime.sleep(for: span / 3)
            try await links.set(nil, on: 0..<count)
            return record("\(whom) \(kind == .pause ? "stalled" : "cut off")", since: began, from: start)
        }
    }

    private func strike(
        _ victims: [ClusterMember], of cluster: LocalCluster, from start: Instant, for span: Duration
    ) async throws -> Record {
        defer { for victim in victims where kind == .pause { victim.resume() } }
        for victim in victims { if kind == .pause { await victim.pause() } else { await victim.kill() } }
        let began: Instant = runtime.now
        let end: Instant = began.advanced(by: span / 3)
        let what: String
        switch kind {
        case .pause:
            what = "\(whom) paused"
            try await runtime.sleep(until: end)
        case .kill:
            what = "\(whom) killed and restarted"
            try await runtime.sleep(until: end)
            for victim in victims { try await victim.restart() }
        case .failover:
            what = "the primary killed, and a replica promoted"
            while cluster.primary === victims.first {
                guard began.duration(to: runtime.now) < .seconds(60) else {
                    throw ChaosError("the Sentinels promoted no replica within a minute")
                }
                try await runtime.sleep(for: .milliseconds(20))
            }
        }
        return record(what, since: began, from: start)
    }

    private func record(_ what: String, since began: Instant, from start: Instant) -> Record {
        Record(
            what: what, began: start.duration(to: began).seconds.thousandths,
            ended: start.duration(to: runtime.now).seconds.thousandths)
    }
}
