package import HoldfastAgents
import HoldfastBridge
package import HoldfastHTTP
package import HoldfastLocks
package import HoldfastJobs
import HoldfastPrograms
import HoldfastProcess
package import HoldfastRedis
import HoldfastResources
package import HoldfastRuntime

/// Makes agents of their descriptions, with what their tools work on.
package struct AgentWorkshop: Sendable {
    let store: RedisClient
    let keys: RQKeys
    let locks: LockCluster
    let http: HTTPClient
    let who: String
    let runtime: any Runtime
    /// Reads a variable of this process.
    let variable: @Sendable (String) -> String?
    let guardian = GroupGuard()
    private let servers = ToolServers()
    private let modules: PythonModules = PythonModules()
    private let celery = CeleryClients()
    /// That of the run whose agent is being made.
    private var context: RunContext = RunContext()
    package var library: LibrarySettings = LibrarySettings()

    var libraryTools: LibraryTools {
        LibraryTools(
            runs: AgentRuns(store, keys: keys), context: context, http: http, runtime: runtime, variable: variable,
            settings: library)
    }

    /// - Parameters:
    ///   - store: With the scripts of `AgentRuns`.
    ///   - keys: Those of the runs and jobs in the store.
    ///   - who: Goes into the journals of ledgers.
    package init(
        store: RedisClient, keys: RQKeys = .standard, locks: LockCluster, http: HTTPClient, who: String,
        runtime: any Runtime = LiveRuntime(),
        variable: @escaping @Sendable (String) -> String? = { Environment.variable($0) }
    ) {
        self.store = store
        self.keys = keys
        self.locks = locks
        self.http = http
        self.who = who
        self.runtime = runtime
        self.variable = variable
    }

    /// Makes the agent for one run, whose context is filled into its tools.
    /// - Throws: `RunError` if the context lacks a value that the file declares, and what ``agent(_:)`` throws.
    package func agent(_ description: AgentDescription, context: RunContext) async throws -> Agent {
        var workshop: AgentWorkshop = self
        workshop.context = context
        return try await workshop.agent(description)
    }

    /// Makes an agent that needs no context.
    /// - Throws: `MissingVariables` if this process lacks what the agent needs; `ScriptError`; `ToolSet.Mistake`;
    ///   `MCPError` if a server does not start.
    package func agent(_ description: AgentDescription) async throws -> Agent {
        if let missing = description.missing(variable) { throw missing }
        try description.contextNames.check(context)
        var tools: [any Tool] = []
        let mask: SecretMask = SecretMask(description.variables, context: context, variable: variable)
        for set in description.tools ?? [] {
            let made: [any Tool]
            do { made = try await self.tools(set, in: description.directory) } catch { throw mask.masked(error) }
            tools += try fixing(made.map { AnyTool($0) }, set).map { tool in
                var tool: AnyTool = tool.approved(as: set)
                tool.parameterLayout = tool.parameterLayout ?? set.layout
                // A program may give the context to the workshop alone, and not to the run.
                (tool.lockNodes, tool.sharedNames) = (locks, tool.sharedNames.fixing(context: context))
                return mask.protect(tool)
            }
        }
        do { try await AgentRuns(store, keys: keys).guardFunctions(description.guardedFunctions) } catch {
            // Any other error would fail the run.
            throw RetryLater(after: .seconds(1), maximum: .max, error.description)
        }
        let (first, others): (any Model, [any Model]) = (
            try model(description.model), try (description.fallback ?? []).map(model)
        )
        var agent = Agent(
            model: others.isEmpty ? first : FallbackModel(first, then: others), tools: try ToolSet(tools),
            instructions: description.instructions,
            limits: description.limits?.limits ?? AgentLimits(), runtime: runtime)
        agent.output = try description.answer.map { try ArgumentSchema.object($0, layout: description.layout) }
        agent.price = description.price.map {
            ModelPrice(input: $0.input, output: $0.output, cacheRead: $0.cacheRead, cacheWrite: $0.cacheWrite)
        }
        agent.concurrency = RunConcurrency(
            runs: description.concurrency?.runs, perContext: description.concurrency?.per ?? [:])
        agent.modelRate = description.model.requestsPerMinute.map { requests in
            let address: ModelAddress = description.model.address
            return ModelRate(
                name: "\(address.baseURL ?? address.api.defaultBaseURL) \(address.name)", requests: requests)
        }
        agent.retention = RunRetention(age: description.retention?.age?.duration, runs: description.retention?.runs)
        agent.release = { [servers] run in await servers.sessions.close(run: run) }
        agent.memory.tokens = description.conversation?.memoryTokens ?? agent.memory.tokens
        agent.memory.isSummarized = description.conversation?.summarize ?? false
        return agent
    }

    /// Sets the arguments that the file fixes. In a set, each tool gets those that it has.
    /// - Throws: `ToolSet.Mistake` if no tool of an MCP server has one, since a misspelt name would protect nothing.
    private func fixing(_ tools: [AnyTool], _ set: ToolDescription) throws -> [AnyTool] {
        let fixed: [String: String] = (set.fixed ?? [:]).mapValues { Template.fill($0, context) { $0 } }
        guard set.isListedLater, !fixed.isEmpty else { return tools.map { $0.fixing(fixed) } }
        func has(_ tool: AnyTool, _ name: String) -> Bool { tool.parameters.json["properties"]?[name] != nil }
        if let name = fixed.keys.sorted().first(where: { name in !tools.contains { has($0, name) } }) {
            throw ToolSet.Mistake.badParameters(
                tool: set.mcp?.first ?? set.python ?? "", "no tool has the fixed argument '\(name)'")
        }
        return tools.map { tool in tool.fixing(fixed.filter { has(tool, $0.key) }) }
    }

    private func model(_ description: ModelDescription) throws -> any Model {
        if let script = description.script { return try ScriptedModel(json: script) }
        let key = description.keyVariable.flatMap(variable).map { APIKey($0) }
        return description.address.model(key: key, client: http, runtime: runtime)
    }

    private func tools(_ tool: ToolDescription, in directory: String) async throws -> [any Tool] {
        if tool.mcp != nil {
            return try await servers.tools(tool, in: directory, context, runtime, variable) { listed, lookUp in
                try adding(lookUp, to: listed, in: directory)
            }
        }
        if tool.python != nil {
            return permitted(
                try await modules.tools(tool, in: directory, guardian, runtime).map { $0.tool.following(tool) }, tool)
        }
        if let ledger = tool.ledger {
            return permitted(
                LedgerTools(Ledger(Template.fill(ledger, context), on: store), locks: locks, who: who).all, tool)
        }
        if let prefix = tool.values.map({ Template.fill($0, context) }) {
            return permitted(ValueTools(prefix: prefix, store: store).all, tool)
        }
        if let prefix = tool.locks.map({ Template.fill($0, context) }) {
            return permitted([LockTools.holder(prefix: prefix, locks: locks)], tool)
        }
        if let queues = tool.jobs { return permitted(try JobTools(queues, store: store, keys: keys).all, tool) }
        if let tools = try await libraryTools.tools(tool, in: directory) { return permitted(tools, tool) }
        let rules: ToolRules = try tool.rules()
        let made: AnyTool = try single(tool, rules.effect, in: directory).with(rules: rules)
        return [try adding(tool.lookUp, to: made, of: tool, in: directory)]
    }

    /// The tools of a set, with permission where the file wants it.
    private func permitted(_ tools: [any Tool], _ description: ToolDescription) -> [any Tool] {
        tools.map { AnyTool($0).needingApproval(ifIn: description.askedNames) }
    }

    private func single(_ tool: ToolDescription, _ effect: ToolEffect, in directory: String) throws -> AnyTool {
        let (name, summary) = (tool.name ?? "", tool.description ?? "")
        let runs = AgentRuns(store, keys: keys)
        if let function = tool.job {
            var options: JobOptions = JobOptions()
            options.timeout = tool.timeLimit?.duration ?? options.timeout
            return .job(
                name: name, description: summary, parameters: try tool.parameters(), function: function,
                queue: try Queue(tool.queue ?? "", client: store, keys: keys), effect: effect,
                options: options)
        }
        if tool.celery != nil { return try celery.tool(tool, effect, store: store, runtime, variable) }
        if let agent = tool.agent {
            let described = tool.described?.first
            return .agent(
                name: name, description: summary, agent: described?.name ?? agent, runs: runs,
                takesOver: tool.takesOver ?? false, onUnknown: .askHuman, timeLimit: tool.timeLimit?.duration,
                settings: try described?.settings() ?? .null)
        }
        let body: @Sendable (JSONValue, ToolContext) async throws -> JSONValue
        if let program = programTool(tool, name: name, in: directory) {
            body = program.call
        } else {
            body = try httpTool(tool, effect).call
        }
        return AnyTool(
            name: name, description: summary, parameters: try tool.parameters(), effect: effect,
            timeLimit: tool.callLimit, body: body)
    }

    /// Nil if the tool is no program.
    func programTool(_ tool: ToolDescription, name: String, in directory: String) -> ProgramTool? {
        guard var command = tool.command, let program = command.first else { return nil }
        command[0] = FileReview.resolve(program: program, in: directory)
        return ProgramTool(
            name: name, timeLimit: tool.callLimit,
            program: ProgramCall(command, directory: directory, guardian: guardian, runtime: runtime))
    }

    func httpTool(_ tool: ToolDescription, _ effect: ToolEffect) throws -> HTTPTool {
        var line: RequestLine = try RequestLine(tool.http ?? "")
        line.target = line.target.bound(to: context, encode: \.percentEncoded)
        var request: HTTPTool = HTTPTool(
            request: line, headers: try (tool.headers ?? [:]).mapValues { try Template($0).bound(to: context) },
            effect: effect, timeLimit: tool.callLimit, client: http, runtime: runtime, variable: variable)
        request.query = Set(tool.query ?? [])
        request.styles = tool.styles ?? [:]
        (request.bodyType, request.ifMatch) = (tool.bodyType, tool.ifMatch)
        (request.bodyNames, request.bodyArgument) = (tool.bodyNames ?? [:], tool.bodyArgument)
        (request.headerArguments, request.keyPlacement) = (Set(tool.headerArguments ?? []), tool.idempotencyKey)
        request.sendsAttempt = tool.lookUp?.fences == true
        return request
    }
}

extension ToolDescription {
    /// The time limit of a program or a request.
    fileprivate var callLimit: Duration { timeLimit?.duration ?? .seconds(60) }
}

extension AnyTool {
    /// A function of a module with the rules that its set adds.
    fileprivate func following(_ description: ToolDescription) -> AnyTool {
        var tool: AnyTool = self
        tool.keyLifetime = description.keyLifetime?.duration ?? keyLifetime
        if description.onRepeat != nil { tool.onRepeat = (try? description.rules())?.onRepeat ?? onRepeat }
        return tool
    }

    fileprivate func approved(as description: ToolDescription) -> AnyTool {
        var tool: AnyTool = self
        tool.approval.approvers = description.approvers ?? approval.approvers
        tool.approval.excludesStarter = description.starterMayApprove.map { !$0 } ?? approval.excludesStarter
        tool.approval.admitsStarter = description.starterMayApprove ?? approval.admitsStarter
        return tool
    }

    func needingApproval(ifIn names: [String]) -> AnyTool {
        var tool = self
        if names.contains(name) { tool.approval = .always }
        return tool
    }
}

extension AgentDescription {
    /// The variables that the agent needs and this process lacks. Nil if it has them all.
    /// - Parameter variable: Reads a variable of this process.
    package func missing(_ variable: (String) -> String? = { Environment.variable($0) }) -> MissingVariables? {
        let names = variables.filter { (variable($0) ?? "").isEmpty }
        return names.isEmpty ? nil : MissingVariables(names: names)
    }
}

/// What an agent needs and this process does not have.
package struct MissingVariables: Error, Sendable, Hashable, CustomStringConvertible {
    package var names: [String]

    package var description: String {
        names.count == 1
            ? "the agent needs the variable \(names[0]), which is not set here"
            : "the agent needs the variables \(names.joined(separator: ", ")), which are not set here"
    }
}
