import HoldfastAgentFiles
import HoldfastAgents
import HoldfastGateway
import HoldfastRuntime
import Logging
import Synchronization

/// The agents that `holdfast serve` offers: those of its files, as they are now, and those that other workers know.
final class ServedAgents: Sendable {
    private struct State {
        var offer: AgentOffer
        var read: Instant
    }

    /// How long the files are not read again.
    private static let freshness = Duration.seconds(1)

    private let path: String
    private let others: [OfferedAgent]
    private let isExecuting: Bool
    private let runtime: any Runtime
    private let logger = Logger(label: "holdfast.gateway")
    private let state: Mutex<State>

    /// - Parameters:
    ///   - path: An agent file, or a folder of them.
    ///   - others: Names of agents that have no file.
    ///   - isExecuting: Whether this process executes the runs, and so must have what the agents need.
    /// - Throws: `AgentFolderError` if a file is wrong, or there is none.
    init(
        path: String, others: [String], isExecuting: Bool, runtime: any Runtime = LiveRuntime()
    ) throws(AgentFolderError) {
        self.path = path
        self.others = others.map { OfferedAgent(name: $0) }
        self.isExecuting = isExecuting
        self.runtime = runtime
        let agents = try Self.read(path, isExecuting)
        state = Mutex(State(offer: AgentOffer(agents: agents + self.others), read: runtime.now))
    }

    /// While a file is wrong, the descriptions before it count.
    @Sendable func offer() -> AgentOffer {
        state.withLock { state in
            guard state.read.duration(to: runtime.now) >= Self.freshness else { return state.offer }
            state.read = runtime.now
            do throws(AgentFolderError) {
                state.offer = AgentOffer(agents: try Self.read(path, isExecuting) + others)
            } catch {
                let problem = error.description
                if problem != state.offer.problem {
                    logger.error("The agents stay as they were, because a file is wrong: \(problem)")
                }
                state.offer.problem = problem
            }
            return state.offer
        }
    }

    private static func read(_ path: String, _ isExecuting: Bool) throws(AgentFolderError) -> [OfferedAgent] {
        try AgentFile.all(in: path).map(\.description).map { agent in
            var offered: OfferedAgent = OfferedAgent(
                name: agent.name, summary: agent.description ?? "",
                // A description that was read from a file can be written.
                settings: (try? agent.settings()) ?? .null, threadPolicy: agent.threadPolicy,
                obstacle: isExecuting ? agent.missing()?.description : nil)
            offered.guardedFunctions = agent.guardedFunctions
            offered.contextNames = agent.contextNames
            return offered
        }
    }
}
