import HoldfastRuntime
import NIOCore
import NIOPosix

/// The links between every worker's place and every lock node, or the store.
final class Links: Sendable {
    private let group: MultiThreadedEventLoopGroup
    /// By worker's place, then by node.
    private let links: [[FaultyLink]]
    let nodes: [Ground.Node]

    private init(_ group: MultiThreadedEventLoopGroup, _ links: [[FaultyLink]], _ nodes: [Ground.Node]) {
        self.group = group
        self.links = links
        self.nodes = nodes
    }

    static func start(workers: Int, nodes: [Ground.Node], tap: Wiretap? = nil, runtime: any Runtime) async throws
        -> Links
    {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        var links: [[FaultyLink]] = []
        for _ in 0..<workers {
            var row: [FaultyLink] = []
            for (number, node) in nodes.enumerated() {
                let relay = Relay(to: node.address, on: group.next())
                row.append(try await FaultyLink.start(relay, tap: tap.map { ($0, number) }, runtime: runtime))
            }
            links.append(row)
        }
        return Links(group, links, nodes)
    }

    /// Where a worker finds the nodes.
    func urls(for worker: Int) -> [String] { zip(nodes, links[worker]).map { $0.url(through: $1.port) } }

    func link(_ link: FaultPlan.Link) -> FaultyLink { links[link.worker][link.node] }

    func close() async {
        for link in links.joined() { await link.close() }
        try? await group.shutdownGracefully()
    }
}
