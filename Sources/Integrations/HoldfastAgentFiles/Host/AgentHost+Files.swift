import Foundation
package import HoldfastAgents
import HoldfastJobs

/// Runs that began with an agent file.
extension AgentHost {
    package func serving(_ files: AgentCatalogue?) -> AgentHost {
        var host = self
        host.files = files
        host.workshop = AgentWorkshop(store: store, keys: keys, locks: locks, http: http, who: who)
        host.workshop?.library = library
        return host
    }

    /// The same host with the agent file that a run began with, if it began with one.
    ///
    /// - Parameters:
    ///   - path: Where to look for the file; nil looks where it was.
    ///   - secrets: In addition to those that the run still has.
    /// - Throws: ``Refusal`` if this process cannot continue the run.
    package func serving(filesOf run: String, _ path: String?, secrets: [String: String] = [:]) async throws
        -> AgentHost
    {
        guard var request = try await created(run) else { return self }
        guard let agent = try AgentDescription(settings: request.settings) else {
            guard request.agent == CommandAgent.name else {
                throw Refusal(
                    "the run \(run) is one of the agent \(request.agent), which only its own program's workers know")
            }
            return self
        }
        let path = path ?? agent.path
        guard FileManager.default.fileExists(atPath: path) else {
            throw Refusal(
                "the run \(run) began with \(path), which is not here; name its place with --agents")
        }
        let host = serving(try AgentCatalogue(path: path))
        request.context.secrets = try await runs.secrets(of: run).merging(secrets) { $1 }
        try await host.check(request)
        return host
    }

    /// - Returns: nil if the run is none of these files.
    /// - Throws: `RetryLater` if another worker may be able to execute it.
    func agent(of files: AgentCatalogue, for request: RunRequest) async throws -> Agent? {
        do {
            guard let description = try files.description(for: request) else { return nil }
            return try await workshop?.agent(description, context: request.context)
        } catch let error as AgentCatalogue.Refusal {
            throw RetryLater(after: .seconds(30), maximum: .max, error.description)
        } catch let error as MissingVariables {
            throw RetryLater(after: .seconds(30), maximum: .max, error.description)
        }
    }

    /// Says before a run starts here what would keep it from running.
    package func check(_ request: RunRequest) async throws {
        guard let files else { return }
        do { _ = try await agent(of: files, for: request) } catch let error as RetryLater {
            throw Refusal(error.description)
        }
    }

    /// What a run was asked to do; nil if there is no such run.
    private func created(_ run: String) async throws -> RunRequest? {
        do throws(RunError) {
            guard case .created(let request)? = try await runs.entries(of: run, limit: 1).first?.event
            else {
                return nil
            }
            return request
        } catch {
            if case .notFound = error { return nil }
            throw error
        }
    }

    /// The request as it was recorded, if the run exists and only its agent file has changed since: a run keeps the
    /// version that it began with.
    package func recorded(_ request: RunRequest, id: String?, _ say: (String) throws -> Void) async throws -> RunRequest
    {
        guard let id, let now = try AgentDescription(settings: request.settings), let old = try await created(id),
            let before = try AgentDescription(settings: old.settings), before.path == now.path, before != now
        else { return request }
        guard request.isSameRun(as: old) else { return request }
        try say("The run \(id) began with another version of \(now.file), and continues with that one.")
        var kept: RunRequest = old
        kept.context = request.context
        return kept
    }
}
