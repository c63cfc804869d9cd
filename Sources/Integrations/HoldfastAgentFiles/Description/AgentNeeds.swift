import HoldfastAgents

/// What an agent makes the process do that executes it.
enum AgentNeed: Sendable, Hashable {
    /// A program with its fixed arguments, in a folder. These variables are handed to an MCP server.
    case program([String], directory: String, variables: [String] = [])
    /// Requests to a server, with what these variables hold.
    case server(String, variables: [String])
    /// A task of Celery workers, with the URLs as the file has them.
    case task(String, queue: String, broker: String, results: String)

    /// The documents and facts of a library, and documents from these places, as the file has them.
    case library(String, load: [String])

    var text: String {
        switch self {
        case .library(let library, let places):
            places.isEmpty
                ? "reads the library \(library)" : "loads documents from \(places.joined(separator: ", "))"
        case .program(let words, _, let variables): "runs the program \(words.joined(separator: " "))\(with(variables))"
        case .server(let origin, let variables): "sends requests to \(origin)\(with(variables))"
        case .task(let name, let queue, let broker, _): "sends the task \(name) to the queue \(queue) of \(broker)"
        }
    }

    private func with(_ variables: [String]) -> String {
        variables.isEmpty ? "" : " with \(variables.joined(separator: ", "))"
    }
}

extension AgentDescription {
    var needs: Set<AgentNeed> {
        var needs: Set<AgentNeed> = []
        for model in models where model.script == nil { needs.insert(model.need) }
        for tool in (tools ?? []).flatMap(\.withLookUps) {
            if let command = tool.command { needs.insert(.program(command, directory: directory)) }
            if let module = tool.python { needs.insert(.program(["python", "-m", module], directory: directory)) }
            if let server = tool.mcp {
                needs.insert(
                    tool.mcpURL.map { .server($0, variables: Set(tool.variableNames).sorted()) }
                        ?? .program(server, directory: directory, variables: (tool.variables ?? []).sorted()))
            }
            if let request = tool.http.flatMap({ try? RequestLine($0) }) {
                let origin = request.origin.parts.map(\.source).joined()
                needs.insert(.server(origin, variables: Set(tool.variableNames).sorted()))
            }
            if tool.documents != nil || tool.memory != nil {
                needs.insert(.library(tool.library ?? "of the worker", load: (tool.load ?? []).sorted()))
            }
            if let model = tool.embeddings { needs.insert(model.need) }
            if let task = tool.celery {
                needs.insert(
                    .task(
                        task, queue: tool.queue ?? "", broker: tool.broker ?? "", results: tool.results ?? ""))
            }
        }
        return needs
    }

    /// The variables that must be set where the agent is executed.
    package var variables: [String] {
        let ofTools: [String] = (tools ?? []).flatMap(\.withLookUps).flatMap(\.variableNames)
        return Set(models.compactMap(\.keyVariable) + ofTools).sorted()
    }

    /// This agent and those whose files it names, in any depth.
    var family: [AgentDescription] {
        [self] + (tools ?? []).flatMap { $0.described ?? [] }.flatMap(\.family)
    }
}

extension ModelDescription {
    fileprivate var need: AgentNeed {
        .server(baseURL ?? address.api.defaultBaseURL, variables: keyVariable.map { [$0] } ?? [])
    }
}

extension ToolDescription {
    /// The URL of an MCP server that is not a program.
    var mcpURL: String? { mcp.flatMap { $0.count == 1 && $0[0].contains("://") ? $0[0] : nil } }

    /// The variables that the tool reads where it is called.
    fileprivate var variableNames: [String] {
        let request = http.flatMap { try? RequestLine($0) }
        let texts = Array((headers ?? [:]).values) + [broker, results].compactMap(\.self)
        let templates = texts.compactMap { try? Template($0) }
        return (variables ?? []) + (embeddings?.keyVariable.map { [$0] } ?? [])
            + (request?.origin.variables ?? []) + (request?.target.variables ?? []) + templates.flatMap(\.variables)
    }
}

extension Template.Part {
    fileprivate var source: String {
        switch self {
        case .text(let text): text
        case .argument(let name): "{\(name)}"
        case .variable(let name): "${\(name)}"
        case .context(let name): "{context.\(name)}"
        }
    }
}
