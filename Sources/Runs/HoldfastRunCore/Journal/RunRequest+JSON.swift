import HoldfastRuntime

/// The stored form of requests.
extension RunRequest {
    /// The part of the request that decides whether two requests under one id are equal. It contains what was asked,
    /// and not the settings of the agent.
    package var identity: JSONValue {
        var request = self
        (request.tokens, request.inherited, request.labels, request.startedBy) = (nil, nil, [:], nil)
        (request.settings, request.retention) = (.null, RunRetention())
        (request.limits, request.delay, request.budget) = (RunLimits(), nil, RunBudget())
        (request.kind, request.originals, request.originalThread) = (nil, [], nil)
        (request.published, request.due, request.startedIn) = ([:], nil, nil)
        // The digest of a request must be the same in every release.
        (request.format, request.history) = (0, nil)
        return request.json
    }

    package var json: JSONValue {
        var members: [String: JSONValue] = ["agent": .string(agent), "input": .string(markedInput)]
        if settings != .null { members["settings"] = settings }
        members["thread"] = thread.map { .string($0) }
        members["parent"] = parent.map { .string($0) }
        members["opening"] = opening.map { .array($0.map(\.json)) }
        members["steps"] = steps.map { .array($0.map { .array($0.map(\.json)) }) }
        members["history"] = history?.json
        if !reads.isEmpty { members["reads"] = reads.json }
        members["tokens"] = tokens.map { .integer(Int64($0)) }
        if format > 0 { members["format"] = .integer(format) }
        members["inherited"] = inherited?.json
        if !labels.isEmpty { members["labels"] = JSONValue(texts: labels) }
        if !context.values.isEmpty { members["context"] = JSONValue(texts: context.values) }
        members["startedBy"] = startedBy.map { .string($0) }
        if limits != RunLimits() { members["limits"] = limits.json }
        members["delayMilliseconds"] = delay.map { .integer($0.milliseconds) }
        members["mostTokens"] = budget.tokens.map(JSONValue.number)
        members["mostCost"] = budget.cost.map(JSONValue.number)
        members["runKind"] = kind?.json
        if forwardsEvents { members["forwardsEvents"] = true }
        members["continues"] = link.map { ["first": .string($0.first), "number": .integer(Int64($0.number))] }
        if !published.isEmpty { members["published"] = .object(published) }
        members["due"] = due.map { .integer($0.microseconds) }
        if !originals.isEmpty { members["originals"] = .texts(originals) }
        members["originalThread"] = originalThread.map(JSONValue.string)
        members["startedIn"] = startedIn?.json
        members["undoes"] = undoes.map(JSONValue.string)
        members["keptMilliseconds"] = retention.age.map { .integer($0.milliseconds) }
        members["keptRuns"] = retention.runs.map { .integer(Int64($0)) }
        return .object(members)
    }

    package init(_ reader: RunReader) throws(RunError) {
        self.init(
            agent: try reader.string("agent"), input: try reader.string("input"),
            settings: reader.json["settings"] ?? .null, thread: reader.json["thread"]?.string,
            parent: reader.json["parent"]?.string)
        opening = try reader.messages("opening")
        steps = try reader.json["steps"]?.array?.map { group throws(RunError) in
            try (group.array ?? []).map { call throws(RunError) in try CallTable.Call(reader.at(call)) }
        }
        history = reader.json["history"].map(StepHistory.init)
        reads = ReadSet(stored: reader.json["reads"])
        tokens = reader.json["tokens"]?.integer.map { Int($0) }
        format = reader.json["format"]?.integer ?? 0
        inherited = reader.json["inherited"].map(RunInheritance.init)
        labels = reader.json["labels"]?.texts ?? [:]
        context.values = reader.json["context"]?.texts ?? [:]
        startedBy = reader.json["startedBy"]?.string
        limits = RunLimits(stored: reader.json["limits"])
        delay = reader.json["delayMilliseconds"]?.integer.map { .milliseconds($0) }
        budget = RunBudget(tokens: reader.json["mostTokens"]?.double, cost: reader.json["mostCost"]?.double)
        kind = RunKind(stored: reader.json["runKind"])
        forwardsEvents = reader.json["forwardsEvents"]?.bool == true
        link = try reader.json["continues"].map(reader.at).map { stored throws(RunError) in
            Successor.Link(first: try stored.string("first"), number: try stored.int("number"))
        }
        published = reader.json["published"]?.object ?? [:]
        due = reader.json["due"]?.integer.map(WallTime.init(microseconds:))
        originals = reader.json.texts("originals")
        originalThread = reader.json["originalThread"]?.string
        startedIn = StartingCall(reader.json["startedIn"])
        undoes = reader.json["undoes"]?.string
        retention.age = reader.json["keptMilliseconds"]?.integer.map { .milliseconds($0) }
        retention.runs = reader.json["keptRuns"]?.integer.map { Int($0) }
    }
}

extension RunInheritance {
    fileprivate var json: JSONValue {
        var members: [String: JSONValue] = ["depth": .integer(Int64(depth))]
        members["price"] = price.map { price in
            let amounts: [String: Double?] = [
                "input": price.input, "output": price.output, "cacheRead": price.cacheRead,
                "cacheWrite": price.cacheWrite,
            ]
            return .object(amounts.compactMapValues { $0.map(JSONValue.number) })
        }
        members["milliseconds"] = timeLimit.map { .integer($0.milliseconds) }
        members["thread"] = thread.map { .string($0) }
        if hasStrictReads { members["strict"] = true }
        if !undoers.isEmpty { members["undoers"] = .texts(undoers) }
        return .object(members)
    }

    fileprivate init(_ json: JSONValue) {
        depth = Int(json["depth"]?.integer ?? 0)
        hasStrictReads = json["strict"] == true
        undoers = json.texts("undoers")
        price = json["price"].map {
            ModelPrice(
                input: $0["input"]?.double ?? 0, output: $0["output"]?.double ?? 0, cacheRead: $0["cacheRead"]?.double,
                cacheWrite: $0["cacheWrite"]?.double)
        }
        timeLimit = json["milliseconds"]?.integer.map { .milliseconds($0) }
        thread = json["thread"]?.string
    }
}
