import HoldfastJobs
import HoldfastRedis

/// The nodes and edges of a workflow's graph, as the store keeps them for the dashboard.
package struct GraphOutline: Sendable, Hashable, Codable {
    package struct Edge: Sendable, Hashable, Codable {
        package let from: String
        package let to: String
        /// Whether the state decides if it is followed.
        package let isChoice: Bool

        package init(from: String, to: String, isChoice: Bool) {
            self.from = from
            self.to = to
            self.isChoice = isChoice
        }
    }

    package let starts: [String]
    package let nodes: [String]
    package let edges: [Edge]

    package init(starts: [String], nodes: [String], edges: [Edge]) {
        self.starts = starts
        self.nodes = nodes
        self.edges = edges
    }
}

extension AgentRuns {
    package func save(_ outline: GraphOutline, of workflow: String) async throws {
        let text: String = try JSONValue(encoding: outline).text
        _ = try await store.first.send(RedisCommand("HSET", graphsKey, RedisArgument(workflow), RedisArgument(text)))
    }

    /// Nil for an agent, and for a workflow whose graph was not published.
    package func outline(of workflow: String) async throws(RunError) -> GraphOutline? {
        let reply: RedisReply = try await store.first.send(RedisCommand("HGET", graphsKey, RedisArgument(workflow)))
        return reply.bytes.flatMap { try? JSONValue(bytes: $0).decoded() }
    }

    private var graphsKey: RedisArgument { RedisArgument("\(store.keys.prefix):hf:graphs") }
}
