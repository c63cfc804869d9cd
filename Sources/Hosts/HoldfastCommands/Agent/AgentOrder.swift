import ArgumentParser
import HoldfastAgentFiles
import HoldfastAgents

/// What `holdfast agent run` is to start.
struct AgentOrder {
    var request: RunRequest
    /// Nil for the agent that looks after a ledger.
    var files: AgentCatalogue?
    var policy: AgentRuns.ThreadPolicy
    /// Whether the agent has tools that start runs of other agents.
    var asksOthers = false
    var contextNames: RunContext.Names = RunContext.Names()
}

extension AgentRun {
    func validateWords() throws {
        guard words.count <= 2 else {
            throw ValidationError("Give an agent file and one task; put the task in quotes.")
        }
        guard file != nil else {
            // A task may have a slash, too.
            let isFile = prompt.wholeMatch(of: /\S+\.ya?ml/) != nil
            if model.choice != nil, !isFile { return }
            if AgentFile.isPath(prompt) { throw ValidationError("The task for \(prompt) is missing.") }
            throw ValidationError("Give an agent file before the task, or --model.")
        }
        let isDefault = maxTurns == AgentLimits().turns && ledger == "main" && instructions == Self.firstInstructions
        if !isDefault || !approval.isEmpty {
            throw ValidationError(
                "--max-turns, --ledger, --instructions and --approval are for runs without an agent file; write them "
                    + "into the file.")
        }
    }

    /// - Throws: Everything that can be found wrong before servers are needed.
    func order() throws -> AgentOrder {
        let source = try model.source()
        let prompt = self.prompt == "-" ? try GivenFile.text("-") : self.prompt
        guard let file else {
            guard let source else { throw ValidationError("Give an agent file before the task, or --model.") }
            let agent = CommandAgent(
                source: source, ledger: ledger, instructions: instructions, maxTurns: maxTurns, approvals: approval)
            let request = RunRequest(
                agent: CommandAgent.name, input: prompt, settings: try JSONValue(encoding: agent), thread: thread)
            return AgentOrder(request: request, policy: onConflict ?? .reject)
        }
        var agent = try AgentFile(path: file).description
        switch source {
        case .scripted(let json): agent.useScript(json)
        case .served(let address): agent.useModel(address)
        case nil: if let modelTimeout = model.modelTimeout { agent.useModelTimeout(modelTimeout.duration) }
        }
        // A worker has its own variables.
        if !detach, let missing = agent.missing() { throw CommandFailure(missing.description, code: .usage) }
        return AgentOrder(
            request: RunRequest(agent: agent.name, input: prompt, settings: try agent.settings(), thread: thread),
            files: try AgentCatalogue(path: file, trusting: agent), policy: onConflict ?? agent.threadPolicy,
            asksOthers: agent.asksOthers, contextNames: agent.contextNames)
    }
}
