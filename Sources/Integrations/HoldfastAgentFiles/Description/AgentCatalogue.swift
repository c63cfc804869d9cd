package import HoldfastAgents
import Synchronization

/// The agent files that a process serves, and with them what it does for runs.
///
/// A run carries its agent's description, and whoever can write to the store could write one. So a run may only do what
/// a file that is here does too: run its programs, and send its variables to its servers. Everything else of the
/// description (texts, limits, effects, locks) is taken as the run began with it.
package final class AgentCatalogue: Sendable {
    /// A file or a folder.
    private let path: String
    private let known: Mutex<Known>
    /// An agent that the user described himself, beside the files.
    private let trusted: AgentDescription?

    private struct Known {
        var agents: [String: AgentDescription] = [:]
        var needs: Set<AgentNeed> = []
        /// The settings of the runs that began with these very files, by the agents' names.
        var settings: [String: JSONValue] = [:]

        init(_ files: [AgentFile], _ trusted: AgentDescription?) {
            let trusted = trusted.map { [$0] } ?? []
            for agent in (trusted + files.map(\.description)).flatMap(\.family) {
                if agents[agent.name] == nil { agents[agent.name] = agent }
                needs.formUnion(agent.needs)
            }
            settings = agents.compactMapValues { try? $0.settings() }
        }
    }

    /// - Parameters:
    ///   - path: An agent file, or a folder of them.
    ///   - trusted: An agent that the user has described in another way, such as a file with another model.
    /// - Throws: `AgentFolderError` if a file is wrong, or there is none.
    package init(path: String, trusting trusted: AgentDescription? = nil) throws(AgentFolderError) {
        self.path = path
        self.trusted = trusted
        known = Mutex(Known(try AgentFile.all(in: path), trusted))
    }

    /// The functions of jobs that these agents start only after an approval.
    package var guardedFunctions: Set<String> { known.withLock { Set($0.agents.values.flatMap(\.guardedFunctions)) } }

    package var names: Set<String> { known.withLock { Set($0.agents.keys) } }

    var agents: [AgentDescription] { known.withLock { Array($0.agents.values) } }

    /// A run that asks for more than the files here do.
    package struct Refusal: Error, Sendable, Hashable, CustomStringConvertible {
        package let description: String
    }

    /// What to execute for a run: the description that it began with, or the file of that name if it has none.
    ///
    /// - Returns: nil if there is no such agent here.
    /// - Throws: ``Refusal``; `DecodingError` for a description that this version cannot read.
    package func description(for request: RunRequest) throws -> AgentDescription? {
        // A run that waits comes here at each step, and decoding takes much longer than comparing.
        if let same = known.withLock({ $0.settings[request.agent] == request.settings ? $0.agents[request.agent] : nil }
        ) {
            return same
        }
        let carried = try AgentDescription(settings: request.settings)
        if carried == nil, request.settings != .null { return nil }
        if carried != nil, let found = try? find(request, carried) { return found }
        // The files may have changed since they were read. While one of them is being written, the old ones count.
        if let files = try? AgentFile.all(in: path) { known.withLock { $0 = Known(files, trusted) } }
        return try find(request, carried)
    }

    private func find(_ request: RunRequest, _ carried: AgentDescription?) throws -> AgentDescription? {
        try known.withLock { known in
            guard let local = known.agents[carried?.name ?? request.agent] else { return nil }
            guard var agent = carried else { return local }
            // Another machine may have the folder in another place.
            agent.directory = local.directory
            guard let need = agent.needs.subtracting(known.needs).first else { return agent }
            throw Refusal(
                description:
                    "the run began with a version of \(agent.file) that \(need.text), and no file here does so now")
        }
    }
}
