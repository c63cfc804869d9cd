import HoldfastAgents
import HoldfastBridge
import HoldfastDocuments
import HoldfastHTTP
import HoldfastJobs
import HoldfastPostgres
import HoldfastPrograms
import HoldfastProcess
import HoldfastYAML

extension FileReview {
    /// The tools that an element of the list stands for.
    mutating func tools(_ json: JSONValue, _ node: FileNode, _ place: String) -> [ToolDescription] {
        if let document = json["openapi"]?.string { return operations(document, json, node, place) }
        return tool(json, node, place).map { [$0] } ?? []
    }

    private mutating func operations(
        _ document: String, _ json: JSONValue, _ node: FileNode, _ place: String
    ) -> [ToolDescription] {
        let headers = (json["headers"]?.object ?? [:]).compactMapValues(\.string)
        for (name, value) in headers.sorted(by: { $0.key < $1.key }) { checkHeader(name, value, node, place) }
        let operations: [OpenAPIDocument.Operation]
        do {
            var reader: OpenAPIDocument = try OpenAPIDocument(path: Self.resolve(document, in: directory))
            reader.givenHeaders = Set(headers.keys.map { $0.lowercased() })
            reader.offeredHeaders = Set((json["header_arguments"]?.array ?? []).compactMap { $0.string?.lowercased() })
            reader.givenKey = try? json["idempotency_key"]?.decoded()
            operations = try reader.operations(
                server: json["server"]?.string, only: json["only"]?.array?.compactMap(\.string))
        } catch {
            note(node, place, ["openapi"], (error as? OpenAPIDocument.Mistake)?.message ?? "\(error)")
            return []
        }
        let effects = json["effects"]?.object ?? [:]
        let asked = (json["approve"]?.array ?? []).compactMap(\.string)
        let known = operations.map(\.id)
        for name in effects.keys.sorted() where !known.contains(name) && HTTPMethod(rawValue: name) == nil {
            note(
                node, place, ["effects", name], "there is no such operation; \(Spelling.advice(for: name, in: known))")
        }
        for name in asked where !known.contains(name) {
            note(node, place, ["approve"], "there is no operation '\(name)'; \(Spelling.advice(for: name, in: known))")
        }
        let rules: [String: JSONValue] = (json.object ?? [:]).filter { ToolFormat.ruleNames.contains($0.key) }
        let set: ToolDescription =
            (try? JSONValue.object(splittingLookUps(rules, node, place)).decoded()) ?? ToolDescription()
        for name in set.ruledNames where !known.contains(name) {
            note(node, place, [], "there is no operation '\(name)'; \(Spelling.advice(for: name, in: known))")
        }
        let fixed: [String: String] = (json["fixed"]?.object ?? [:]).compactMapValues(\.string)
        for name in fixed.keys.sorted() where !operations.contains(where: { $0.tool.arguments?[name] != nil }) {
            note(node, place, ["fixed", name], "none of the operations has this argument")
        }
        return operations.map { operation in
            var tool = operation.tool
            let given: [String: String] = fixed.filter { tool.arguments?[$0.key] != nil }
            tool.fixed = given.isEmpty ? nil : given
            tool.effect = (effects[operation.id] ?? effects[operation.method])?.string ?? set.effect
            (tool.onUnknown, tool.timeLimit, tool.keyLifetime) = (set.onUnknown, set.timeLimit, set.keyLifetime)
            if tool.effect != "pure" { (tool.lock, tool.onRepeat) = (set.lock, set.onRepeat) }
            let own: ToolDescription = set.narrowed(to: operation.id)
            (tool.reads, tool.writes, tool.recheck, tool.attempts) = (own.reads, own.writes, own.recheck, set.attempts)
            // The policy of a set is for its tools that may be repeated.
            if (try? tool.rules().effect.isRepeatable) == true { tool.retry = set.retry }
            if tool.writes != nil || tool.lock != nil {
                (tool.mustRead, tool.turn, tool.ifMatch) = (set.mustRead, set.turn, set.ifMatch)
                tool.commutative = own.commutative
                if tool.commutative == true { tool.mustRead = nil }
            }
            checkNames(tool, node, place)
            (tool.headers, tool.lookUp) = (headers.isEmpty ? nil : headers, set.lookUps?[operation.id])
            checkLookUps(of: &tool, operation: operation.id, node, place)
            if tool.effect == "idempotent", let reason = operation.keyProblem {
                note(node, place, ["effects"], "\(operation.id) cannot be idempotent: \(reason)")
            }
            tool.approve = asked.contains(operation.id) ? "always" : nil
            if tool.approve != nil {
                tool.approvers = json["approvers"]?.integer.map { Int($0) }
                tool.starterMayApprove = json["starter_may_approve"]?.bool
            }
            checkArguments(tool.arguments ?? [:], node, place, "openapi")
            if let request = tool.http { checkRequest(request, tool, node, place) }
            return tool
        }
    }

    /// Checks a tool, and completes it with what belongs to it.
    private mutating func tool(_ json: JSONValue, _ node: FileNode, _ place: String) -> ToolDescription? {
        var members = splittingLookUps(json.object ?? [:], node, place)
        if let command = members["command"] { members["command"] = words(command, "command", node, place) }
        if let server = members["mcp"] {
            let isURL = server.string?.contains("://") == true && server.string?.contains(" ") == false
            members["mcp"] = isURL ? .array([server]) : words(server, "mcp", node, place)
        }
        if let embeddings = members["embeddings"] {
            checkAddress(in: embeddings, node, place, "embeddings")
            members["embeddings"] = Self.embeddings(embeddings)
        }
        guard var tool: ToolDescription = try? JSONValue.object(members).decoded() else { return nil }
        if let name = tool.name { checkName(name, node, place) }
        checkArguments(tool.arguments ?? [:], node, place, "arguments")
        checkPlaceholders(tool, node, place)
        checkApproval(tool, node, place)
        checkEffect(tool, node, place)
        checkNames(tool, node, place)
        if let request = tool.http { checkRequest(request, tool, node, place) }
        for (name, value) in (tool.headers ?? [:]).sorted(by: { $0.key < $1.key }) {
            checkHeader(name, value, node, place)
        }
        checkLookUps(of: &tool, node, place)
        checkLibrary(tool, node, place)
        if let module = tool.python, !PythonCommand.isModule(module) || module.hasSuffix(".py") {
            note(node, place, ["python"], "the name of a module is expected: shop.tools for the file shop/tools.py")
        }
        if tool.celery != nil { checkCelery(tool, node, place) }
        for queue in (tool.jobs ?? []) + (tool.celery == nil ? tool.queue.map { [$0] } ?? [] : []) {
            do { _ = try QueueName(queue) } catch {
                note(node, place, [tool.jobs == nil ? "queue" : "jobs"], "\(error)")
            }
        }
        if let function = tool.job {
            do { _ = try JobPayload(function: function, argumentsJSON: []) } catch {
                note(node, place, ["job"], error.message)
            }
        }
        if let agent = tool.agent, AgentFile.isPath(agent) { tool.described = described(agent, node, place) }
        return tool
    }

    /// `{order}` is filled in for `lock` and `http`, but not in a command. A script that reads `kwargs` has its own use
    /// for braces, and so has curl with `%{url}`.
    mutating func checkPlaceholders(_ tool: ToolDescription, _ node: FileNode, _ place: String) {
        guard let line = tool.command?.joined(separator: " "), !line.contains("kwargs") else { return }
        for name in (tool.arguments ?? [:]).keys.sorted() where line.replacing("%{", with: "").contains("{\(name)}") {
            note(
                node, place, ["command"],
                "{\(name)} is not filled in here: the program reads its arguments from standard input, under 'kwargs'")
        }
    }

    /// The words of a command line. The path of its program stays relative: other workers may have another folder.
    mutating func words(_ command: JSONValue, _ member: String, _ node: FileNode, _ place: String) -> JSONValue? {
        if let line = command.string,
            let mistake = CommandText.mistake(in: line, node[member])
        {
            note(node, place, [member], mistake)
            return nil
        }
        do {
            let words =
                try command.string.map { try ProgramCall.words($0) } ?? (command.array ?? []).compactMap(\.string)
            guard let program = words.first, !program.isEmpty else {
                note(node, place, [member], "the name of a program is missing")
                return nil
            }
            let path = try Executable.find(Self.resolve(program: program, in: directory))
            if let problem = ScriptStart.problem(of: path) { note(node, place, [member], problem) }
            return .array(words.map { .string($0) })
        } catch ProcessError.notExecutable(let path, _) {
            note(node, place, [member], "\(path) may not be executed; 'chmod +x \(path)' allows it")
        } catch {
            note(node, place, [member], "\(error)")
        }
        return nil
    }

    private static func embeddings(_ json: JSONValue) -> JSONValue {
        var members = json.object ?? ["name": json]
        // A key is not sent to where it was not meant for.
        if members["base_url"] == nil, members["api_key_env"] == nil {
            members["api_key_env"] = .string(ModelAPI.chatCompletions.keyVariable)
        }
        return .object(members)
    }

    private mutating func checkLibrary(_ tool: ToolDescription, _ node: FileNode, _ place: String) {
        if tool.library.flatMap(PostgresURL.init)?.hasPassword == true {
            note(node, place, ["library"], "each run would record this password: give it to workers in PGPASSWORD")
        }
        do throws(DocumentError) {
            if let name = tool.documents { try DocumentLibrary.check(name) }
            for origin in tool.load ?? [] { try DocumentLoader.check(origin) }
        } catch {
            note(node, place, [tool.load == nil ? "documents" : "load"], error.message)
        }
    }

    private mutating func checkApproval(_ tool: ToolDescription, _ node: FileNode, _ place: String) {
        let known = argumentNames(tool, node)
        if let names = tool.approve?.array {
            for name in names.compactMap(\.string) where !tool.isListedLater && !tool.names.contains(name) {
                note(
                    node, place, ["approve"],
                    "there is no tool '\(name)' in this set; \(Spelling.advice(for: name, in: tool.names))")
            }
        } else if let arguments = tool.approve?.object {
            for name in arguments.keys.sorted() where !known.contains(name) {
                note(node, place, ["approve", name], "there is no such argument\(advice(name, known))")
            }
            for (name, rule) in arguments.sorted(by: { $0.key < $1.key }) where known.contains(name) {
                do {
                    let schema = try ApprovalRule.schema(rule, of: tool.arguments?[name])
                    checkArguments([name: schema], node, place, "approve")
                } catch {
                    note(node, place, ["approve", name] + error.place, error.message)
                }
            }
        }
        if tool.approveWithin != nil, tool.approve == nil || tool.approve == "never" {
            note(node, place, ["approve_within"], "no call needs permission; add 'approve'")
        }
        if tool.approvers != nil || tool.starterMayApprove != nil, tool.python == nil,
            tool.approve == nil || tool.approve == "never"
        {
            let field: String = tool.approvers != nil ? "approvers" : "starter_may_approve"
            note(node, place, [field], "no call needs permission; add 'approve'")
        }
    }

    private mutating func checkEffect(_ tool: ToolDescription, _ node: FileNode, _ place: String) {
        if tool.effect == "fenced", tool.lock?.isEmpty != false, tool.writes?.array?.isEmpty != false {
            note(node, place, ["effect"], "a fenced tool needs the token of a lock; add 'lock' or 'writes'")
        }
        // A set has tools with several effects.
        guard !tool.isListedLater else { return }
        if tool.keyLifetime != nil, !["idempotent", "fenced"].contains(tool.effect) {
            note(node, place, ["key_lifetime"], "only the effects 'idempotent' and 'fenced' rely on a key")
        }
        if tool.onUnknown != nil, let effect = tool.effect, effect != "unprotected" {
            note(node, place, ["on_unknown"], "a call with the effect '\(effect)' is repeated; leave this field out")
        }
    }

    private mutating func checkNames(_ tool: ToolDescription, _ node: FileNode, _ place: String) {
        for (field, name) in tool.nameTemplates {
            do {
                // A name may use a field of an argument.
                let whole: String = name.replacing(/\{(?!context\.)([^{}.]+)\.[^{}]+\}/) { "{\($0.output.1)}" }
                let template = try Template(whole)
                // The arguments of an MCP server's tools are known when it runs.
                if tool.mcp == nil {
                    checkArguments(of: template, tool, node, place, field) { type, argument in
                        type == "array" || type == "object" && !name.contains("{\(argument)}")
                    }
                }
                if !template.variables.isEmpty {
                    note(
                        node, place, [field],
                        "a variable may differ between workers, and their locks with it; write it out")
                }
            } catch {
                note(node, place, [field], error.message)
            }
        }
        guard !tool.isListedLater else { return }
        do { _ = try tool.rules() } catch { note(node, place, [], "\(tool.name ?? "the tool"): \(error)") }
        if tool.ifMatch != nil, tool.writes == nil, tool.lock == nil {
            note(node, place, ["if_match"], "the ETag comes from the read of a name; add 'writes'")
        }
    }

    private mutating func checkRequest(_ request: String, _ tool: ToolDescription, _ node: FileNode, _ place: String) {
        if let key = tool.idempotencyKey { checkKey(key, tool, node, place) }
        do {
            checkArguments(of: try RequestLine(request).target, tool, node, place, "http")
        } catch {
            note(node, place, ["http"], error.message)
        }
    }

    private mutating func checkKey(_ key: KeyPlacement, _ tool: ToolDescription, _ node: FileNode, _ place: String) {
        let headers: [String] = (tool.headers ?? [:]).keys.map { $0.lowercased() }
        var reason: String? = key.header.flatMap { HTTPHeaders.Field(name: $0, value: "key").refusal }
        if key.header != nil, key.field != nil { reason = "give either 'header' or 'field'" }
        if let header = key.header, headers.contains(header.lowercased()) { reason = "'headers' sets \(header) too" }
        if let field = key.field, tool.arguments?[field] != nil || tool.fixed?[field] != nil {
            reason = "'\(field)' is an argument too"
        }
        if let reason { note(node, place, ["idempotency_key"], "the key cannot be sent: \(reason)") }
    }

    /// Arguments that are filled into a text must be there, and be texts or numbers.
    /// - Parameter fits: Whether a list or an object, by its type and its name, fits all the same.
    mutating func checkArguments(
        of template: Template, _ tool: ToolDescription, _ node: FileNode, _ place: String, _ member: String,
        fits: (String, String) -> Bool = { _, _ in false }
    ) {
        let known = argumentNames(tool, node)
        for name in template.arguments {
            guard known.contains(name) else {
                note(node, place, [member], "there is no argument '\(name)'\(advice(name, known))")
                continue
            }
            // What is wrong with the argument itself was reported.
            guard let argument = tool.arguments?[name] else { continue }
            let type = argument.string ?? argument["type"]?.string ?? "string"
            if type == "array" || type == "object", !fits(type, name) {
                note(
                    node, place, [member], "'\(name)' is an \(type); only texts, numbers and true or false fit in here")
            }
            if argument["optional"]?.bool == true, argument["default"] == nil {
                note(node, place, [member], "'\(name)' may be left out; give it a default, or make it required")
            }
        }
    }

    private func argumentNames(_ tool: ToolDescription, _ node: FileNode) -> [String] {
        Set((tool.arguments ?? [:]).keys).union(node["arguments"]?.names ?? []).sorted()
    }

    private func advice(_ name: String, _ known: [String]) -> String {
        known.isEmpty ? "; describe it under 'arguments'" : "; \(Spelling.advice(for: name, in: known))"
    }

    mutating func checkHeader(_ name: String, _ value: String, _ node: FileNode, _ place: String) {
        let lowered = name.lowercased()
        if ["idempotency-key", "fencing-token", "content-length", "transfer-encoding", "host"].contains(lowered) {
            return note(node, place, ["headers", name], "Holdfast sets this header itself; leave it out")
        }
        if lowered == "content-type", value.lowercased().contains(/multipart\/|[\/+]xml/) {
            return note(
                node, place, ["headers", name], "a body is sent as JSON or as application/x-www-form-urlencoded only")
        }
        if let reason = HTTPHeaders.Field(name: name, value: value).refusal {
            return note(node, place, ["headers", name], reason)
        }
        do {
            let template = try Template(value)
            if !template.arguments.isEmpty {
                note(
                    node, place, ["headers", name],
                    "an argument cannot go into a header; write ${NAME} for a variable of the worker")
            }
            let isSecret = ["authorization", "cookie", "token", "secret", "key", "password"].contains(
                where: lowered.contains)
            if isSecret, template.variables.isEmpty, template.contextNames.isEmpty {
                note(
                    node, place, ["headers", name],
                    "put the secret into a variable and write ${NAME}: each run stores what this file says")
            }
        } catch {
            note(node, place, ["headers", name], error.message)
        }
    }

    /// The file of an agent that this one may ask.
    private mutating func described(_ path: String, _ node: FileNode, _ place: String) -> [AgentDescription]? {
        let full = Self.resolve(path, in: directory)
        if parents.contains(full) {
            note(
                node, place, ["agent"], "these agents ask each other in a circle; give the name of one of them instead")
            return nil
        }
        guard parents.count < 8 else {
            note(node, place, ["agent"], "more than 8 files lead from one to the next")
            return nil
        }
        do {
            return [try FileReview.read(full, parents: parents)]
        } catch {
            for line in error.lines { note(node, place, ["agent"], line) }
            return nil
        }
    }
}
