import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastValues
import HoldfastWorkflows

// The protocol of steps:
//
// Every step has a `name`, and may have a `key`, `arguments` and an `identity`. If it has an `identity`, later
// executions find the recorded step by that, and not by its arguments. The Python reference explains the fields.
// `held` lists the locks that the code holds; a step that needs one of them fails. An adapter's own steps have the
// `role` `request` or `bookkeeping`.
//
// - `code` (default). Fields: the rules, `timeout`, `look_up`, `undo` (a step without `id`). Result: the answer.
// - `question`. Fields: `expires`. Result: `approved`, `details`, `reason`, `by`, `expired`.
// - `receive`. Fields: `timeout`. Result: `name` and `data`, or `{}` after the timeout.
// - `next`. Fields: `events`, a list of names; `timeout`. Result: the same, and the `request` to reply to.
// - `reply`. Fields: `to`, a `request`; a `value` or a `refusal`; `unfit` if its data did not fit, so that each later
//   `execute` lists it in `unfit_requests`. Result: the reply.
// - `publish`. Fields: `value`. Result: that value.
// - `now`, `random`. Result: microseconds since 1970; 32 hexadecimal digits.
// - `sleep`. Fields: `seconds`; `outage` with `reason` and `cause` parks the run for its model. Result: `{}`.
// - `job`. Fields: `function`, `queue`, `timeout`, the rules but `recheck`. Result: the job's result.
// - `run`. Fields: `agent`; the argument `input`; `reads`, `writes`, `must_read`, `turn`; a `request` as for
//   `run.start`; `executes`. Result: the run's result, a text.
//
// To execute a child run in your own process, give its step `executes`. The step then gets an attempt in each
// execution. For that attempt, send `run.execute` with the attempt's `key` in the field `child`, and answer the
// attempt afterwards.
//
// The rules are those of agent files: `effect`, `on_unknown`, `attempts`, `retry`, `key_lifetime`, `approve`,
// `approve_within`, `approvers`, `starter_may_approve`, `locks`, and for shared state `reads`, `writes`, `recheck`,
// `must_read`, `commutative`, `tags` and `turn`. A step with names can have these fields too:
//
// - `answer`: the same text for all steps of one answer of a model. A read does not count for a write of the same
//   answer.
// - `author`: the path of its branch or conversation, such as `a/b`; empty for the run's own. The reads below a name
//   that begins with `~` do not count above it.
// - `follows`: the paths of the branches that had ended when its branch began.
// - `cohorts`: a label for each name of `author`. An author rests on the strict reads that authors with another label
//   had made before its first step.
// - `repeatable`: true if the client can repeat this read for a later write, as it does one with `recheck`.
// - `name_values`: values that fill the names in place of the arguments. A person cannot edit those in `name_inputs`.
// - `name_function`: the arguments from which your own functions compute further `name_values`. The step first gets an
//   attempt with `names`. Answer it with the computed values, which are then recorded.
// - `readers`: for a model's call, the rules of its reading tools by their names.
//
// These fields of attempts and answers concern reads and writes:
//
// - An attempt with `reread` asks you to repeat a read with one of the `readers`.
// - An attempt has `unread` if it writes a name that the model has not read, and `checked` if it rests on reads of its
//   names. It may have a `warning` to show to the programmer.
// - The answer to a read can have `compared`. When the read is repeated, the program compares that value in place of
//   the result. An answer with an error counts as a read only if it has `compared`.
// - The answer of a step with `tags` has the field `tags`, an object from names to texts. The attempt of a write has a
//   list of such objects, one for each earlier read. If a name contains tabs, people see only the part after the last
//   tab.
//
// If a run's `kind` has no `revision` above 0, older rules hold: only the newest read of each name is checked,
// `author` is ignored, and a star in a name is a plain character.
//
// An answer's `error` can have these fields:
//
// - `names`: for a `conflict`: the names whose tags are stale. The run then gets priority for these names while it
//   reads again.
// - `undeclared`: true if a rollback has shown that nothing happened, and the function has not refused the call.
// - `final`: true if no earlier attempt has taken effect either, or ever will.
// - `again`: true if the write is not known to be stale, and should be tried again. The program makes another attempt,
//   which has `again`, once the run has priority for `names`. Without `names`, it does so once it has repeated the
//   step's declared reads and found them unchanged. If no other run had or wanted that priority, the attempt also has
//   `no_rival`.
//
// Strict reads:
//
// A strict read reports a tag whose name begins with `strict` and a tab. The tag is the digest of the result, a space,
// and any text that you need to repeat the read. You report repetitions as an object from those names to outcomes, and
// leave out the reads that you cannot repeat.
//
// - A step with `repeats` can get an attempt with `repeat`, which has the tags to repeat on committed data. Answer
//   with `{"digest": …}` for each. If the attempt has `explains`, add the result as `text`, or give
//   `{"unstable": FIELD}`.
// - A write with `"tags": "strict"` repeats the reads in its own transaction, and sends the outcomes with
//   `call.check`. A read of another database has `{"elsewhere": true}`. If the reply is false, roll back and answer
//   with a `conflict`. You may then get the same attempt again. Send `{"slow": true}` for a read that takes too long.
// - The answer of a write that has held a database's commit lock alone has `commit_lock`, with `database` and
//   `seconds`. The doctor adds these up.
// - If the name goes on with `browsing` and a tab, the read counts only for the writes that list its step in
//   `must_read`.
// - With `tags`, `must_read` can list the names of reading steps. An attempt's `secrets` names the secrets in its
//   `context`.
//
// Switches, caps and undo:
//
// - A question of a switch, a cap or a strict read has `is_for_operator`, and the `reason` `unknown`. No customer may
//   answer it.
// - An attempt with an effect has `started_in`. Pass it on with each run that the attempt starts.
// - Switches and caps also match a step by its declared `tool_names` and its enclosing `agents`, and caps add up its
//   `defaults`. Give `serve` the names of your `tools`, so that the status can mark a bound that matches none.
// - If an attempt has `bounds`, refuse to call its `tools` inside the function. Also refuse if the function would get
//   other arguments than those in `counted`.
// - A step with `counts_rows` is a transaction. If its attempt has `count_rows`, execute that statement before and
//   after the function, and send both results as `rows` with `call.check`. If the reply is a text, roll back and
//   refuse with it. If your code makes a result of a rollback, put `"rolled_back": true` into the answer's `type`.
// - A step with `executes` and `continues` can get a further attempt with `undo`, so that its child undoes its steps.
// - A step with `undo_name` can be undone by an operator. Serve the workflow `holdfast.undo/NAME`. Its input has the
//   effect's `arguments`, `result` and written `names`, and its one step must write those names.

/// Makes the steps that a client describes.
struct StepContext: Sendable {
    let peer: Peer
    let runs: AgentRuns
    /// The fencing token of the execution.
    var token: Int64 = 0

    /// - Parameters:
    ///   - request: Gets the attempts of the step.
    ///   - openRequest: Gets the attempts that come after the step has ended: those of its undo, and its rechecks for
    ///     the write at a place.
    func order(
        _ step: Fields, for request: Int64, openRequest: @escaping @Sendable (CallPlace) -> Int64?
    ) throws -> StepOrder {
        let (name, arguments): (String, JSONValue) = (try step.text("name"), step["arguments"] ?? [:])
        guard (1...200).contains(name.utf8.count) else {
            throw BridgeError(.invalid, "the name of a step must have 1 to 200 bytes")
        }
        var order: StepOrder
        let kind: String = try step.optionalText("kind") ?? "code"
        guard kind == "code" || step["look_up"] == nil else {
            throw BridgeError(.invalid, "only a step of the kind code can have a look_up")
        }
        switch kind {
        case "code":
            // Earlier clients expect the repetition only of a read with `recheck`.
            let isRepeatable: Bool = step.flag("repeatable") || step["recheck"] ?? false != false
            order = try code(step, arguments) { call in
                guard call.access?.isRecheck == true else { return (request, [:]) }
                guard isRepeatable else { throw ToolError.outage("the client cannot repeat this read") }
                return (openRequest(call.place) ?? request, ["recheck": .integer(request)])
            }
        case "question": order = .question(name, about: arguments, expires: try step.span("expires")) { $0.json }
        case "sleep":
            order = .pause(name, for: try step.span("seconds") ?? .zero)
            (order.key, order.identity) = (StepOrder.anyArguments, step["seconds"]?.text)
            order.outage = step["outage"].map {
                StepOrder.Outage(reason: $0["reason"]?.string ?? "", cause: $0["cause"]?.string ?? "")
            }
        case "receive":
            order = try .receive(name, timeout: try step.span("timeout"))
            (order.key, order.identity) = (StepOrder.anyArguments, step["timeout"]?.text)
        case "next":
            order = try .nextEvent(try step.texts("events"), timeout: try step.span("timeout"))
            (order.key, order.identity) = (StepOrder.anyArguments, step["timeout"]?.text)
        case "now": order = .now(runs.client.runtime)
        case "random": order = .randomDigits(runs.client.runtime)
        case "publish": order = try .publish(name, step["value"] ?? .null)
        case "reply":
            let refusal: RunReply? = try step.optionalText("refusal").map { .refused(reason: $0) }
            order = try .reply(refusal ?? .answered(step["value"] ?? .null), to: try step.text("to"), named: name)
            order.refusesData = step.flag("unfit")
        case "job": order = StepOrder(try job(name, step), arguments)
        case "run":
            let child: AnyTool = try child(name, step, for: request)
            order = StepOrder(child, try child.parameters.checked(arguments))
            order.executesChild = step.flag("executes")
            if step.flag("continues") {
                order.continueChild = { context in
                    let call: Peer.Call = Peer.Call(context: context, arguments: arguments, effect: .idempotent)
                    let fields = context.fields(token: token).merging(["undo": .integer(request)]) { $1 }
                    // Only the child's own end says how it went.
                    _ = try? await peer.attempt(for: openRequest(context.place) ?? request, fields, call)
                }
            }
        default: throw BridgeError(.invalid, "this holdfast does not know steps of the kind \(kind.excerpt)")
        }
        if step["name_function"] != nil { order.tool.rules.names.given.function = nameFunction { _ in (request, [:]) } }
        if let key = try step.optionalText("key"), !key.isEmpty { (order.key, order.keepsFirstArguments) = (key, true) }
        order.identity = try step.optionalText("identity") ?? order.identity
        order.answer = try step.optionalText("answer")
        if let answer = order.answer, let index = try step.optionalInteger("answer_index") {
            order.answerPlace = AnswerPlace(
                answer: answer, index: Int(index), size: Int(try step.integer("answer_size")))
        }
        if !step.replayRules.hasOneAuthor { order.author = try step.optionalText("author").map(Author.init) }
        order.author?.predecessors = try step.texts("follows").map(Author.init)
        order.author?.cohorts = try step.texts("cohorts")
        if step.flag("repeats") { order.tool.rules.repeater = repeater { openRequest($0) ?? request } }
        order.readers = try readers(step, for: request)
        order.role = try step.optionalText("role").flatMap(StepRole.init(rawValue:))
        if let id = try step.optionalText("prompt_change") {
            order.promptChange = PromptChange(id: id, words: try step.text("prompt_words"))
        }
        order.heldLocks = Set(try step.texts("held"))
        order.blocksCode = step.flag("blocks_loop")
        if var described = step["undo"].map(Fields.init) {
            described.replayRules = step.replayRules
            order.undo = try undo(
                described, kind == "run" ? described["arguments"] ?? [:] : arguments, of: order.tool.rules,
                for: request, openRequest: openRequest)
            order.undoReference = described["reference"]
        }
        return order
    }

    /// - Parameter request: The number by which the client knows the undo.
    func undo(
        _ described: Fields, _ arguments: JSONValue, of undone: ToolRules?, for request: Int64,
        openRequest: @escaping @Sendable (CallPlace) -> Int64?
    ) throws -> @Sendable (JSONValue) -> StepOrder {
        // Mistakes must show now, and not when the run has failed.
        let checked: StepOrder = try code(described, arguments, undoing: undone) { _ in (request, [:]) }
        return { result in
            let address: @Sendable (ToolContext) -> (Int64, [String: JSONValue]) = { call in
                (openRequest(call.place) ?? request, ["undo": .integer(request), "result": result])
            }
            var order: StepOrder = (try? code(described, arguments, undoing: undone, address: address)) ?? checked
            if described["name_function"] != nil { order.tool.rules.names.given.function = nameFunction(address) }
            return order
        }
    }

    /// Has the client call the functions that give the names of a step.
    private func nameFunction(
        _ address: @escaping @Sendable (ToolContext) -> (Int64, [String: JSONValue])
    ) -> NameArguments.Function {
        NameArguments.Function { context in
            let (request, more): (Int64, [String: JSONValue]) = address(context)
            let fields: [String: JSONValue] = context.fields(token: token).merging(more) { $1 }
            let call: Peer.Call = Peer.Call(context: context, arguments: .null, effect: .pure)
            return try await peer.attempt(for: request, fields.merging(["names": true]) { $1 }, call).object ?? [:]
        }
    }

    /// Has the client repeat strict reads for the call at a place.
    private func repeater(_ request: @escaping @Sendable (CallPlace) -> Int64) -> RepeatedRead.Repeater {
        { tags, explains, context in
            let fields = context.fields(token: token, repeating: tags, explains: explains)
            let call = Peer.Call(context: context, arguments: .null, effect: .pure)
            return RepeatedRead.all(try await peer.attempt(for: request(context.place), fields, call))
        }
    }

    /// The reading tools of the model that has asked for a step. The step's request gets their repetitions.
    private func readers(_ step: Fields, for request: Int64) throws -> [String: AnyTool]? {
        guard let described = step["readers"]?.object else { return nil }
        var readers: [String: AnyTool] = [:]
        for (name, rules) in described {
            var fields: Fields = Fields(.object((rules.object ?? [:]).merging(["name": .string(name)]) { $1 }))
            fields.replayRules = step.replayRules
            readers[name] = try code(fields, .null) { _ in (request, ["reread": .string(name)]) }.tool
        }
        return readers
    }

    /// A step whose function the client executes.
    /// - Parameter address: The request that gets an attempt, a recheck or a look-up, and further fields for it.
    private func code(
        _ step: Fields, _ arguments: JSONValue, undoing undone: ToolRules? = nil,
        address: @escaping @Sendable (ToolContext) throws -> (Int64, [String: JSONValue])
    ) throws -> StepOrder {
        let name: String = try step.text("name")
        @Sendable func send(_ call: Peer.Call, adding more: [String: JSONValue] = [:]) async throws -> JSONValue {
            let (request, own) = try address(call.context)
            var fields = call.context.fields(token: call.context.token?.rawValue ?? token)
            for (name, value) in own where fields[name] == nil { fields[name] = value }
            fields["trace"] = TraceCarrier.current().map { .object($0.headers.mapValues { .string($0) }) }
            if call.context.access?.isUnread == true { fields["unread"] = true }
            if call.arguments != arguments { fields["arguments"] = call.arguments }
            for (name, value) in more { fields[name] = value }
            return try await peer.attempt(for: request, fields, call)
        }
        var rules: ToolRules = try step.rules { given, context in
            try await send(Peer.Call(context: context, arguments: given, effect: .pure), adding: ["look_up": true])
        }
        // The client makes the attempts, and may outlive this process.
        rules.lookUp?.sender = .client(step["look_up"]?["pid"]?.integer.flatMap(ProcessWatch.name(ofParent:)))
        if let undone { rules = rules.undoing(undone) }
        let tool: AnyTool = AnyTool(
            name: name, description: name, parameters: Self.anyObject, effect: rules.effect,
            timeLimit: try step.span("timeout") ?? .seconds(60)
        ) { [effect = rules.effect] given, context in
            try await send(Peer.Call(context: context, arguments: given, effect: effect))
        }
        return StepOrder(tool.with(rules: rules), arguments)
    }

    /// A step that starts a run. With `executes`, its attempts let the client execute that run.
    private func child(_ name: String, _ step: Fields, for request: Int64) throws -> AnyTool {
        let template: RunRequest =
            try step["request"].map { try Fields($0).runRequest() }
            ?? RunRequest(agent: try step.text("agent"), input: "")
        guard template.thread == nil else { throw BridgeError(.invalid, "a child cannot have a thread") }
        let execute: @Sendable (JSONValue, ToolContext) async throws -> Void = { arguments, context in
            let call: Peer.Call = Peer.Call(context: context, arguments: arguments, effect: .idempotent)
            do { _ = try await peer.attempt(for: request, context.fields(token: token), call) } catch let error
                as ToolError
            {
                // Only the child's own end says how it went. After an outage, the client should try again.
                if error.cause == .outage { throw BridgeError(.unavailable, error.description) }
            }
        }
        let limit: Duration = try step.span("timeout") ?? .seconds(60)
        let child: AnyTool = .child(
            name: name, description: name, input: .string(), like: template, runs: runs,
            execute: step.flag("executes") ? (limit, execute) : nil)
        var rules: ToolRules = child.rules
        rules.names = try step.rules(effect: child.effect).names
        return child.with(rules: rules)
    }

    private func job(_ name: String, _ step: Fields) throws -> AnyTool {
        var options: JobOptions = JobOptions()
        options.timeout = try step.span("timeout") ?? options.timeout
        let rules: ToolRules = try step.rules()
        return AnyTool.job(
            name: name, description: name, parameters: Self.anyObject, function: try step.text("function"),
            queue: try Queue(try step.text("queue"), client: runs.client, keys: runs.keys), effect: rules.effect,
            options: options
        ).with(rules: rules)
    }

    private static let anyObject: JSONSchema = .verbatim(["type": "object"])
}

extension ToolContext {
    fileprivate var place: CallPlace { CallPlace(step: step, index: index) }

    /// What the function of a step or a tool is told about its call.
    func fields(token: Int64?) -> [String: JSONValue] {
        var fields: [String: JSONValue] = [
            "locks": .array(lease?.names.map { .string($0.text) } ?? []), "run": .string(runID),
            "key": .string(idempotencyKey), "attempt": .integer(Int64(attempt)),
            "token": token.map { .integer($0) } ?? .null, "context": .object(values.all.mapValues { .string($0) }),
        ]
        if !expectedTags.isEmpty { fields["tags"] = .array(expectedTags.map { JSONValue(texts: $0) }) }
        if access?.restsOnReads == true { fields["checked"] = true }
        if access?.isAgain == true { fields["again"] = true }
        if access?.hasNoRival == true { fields["no_rival"] = true }
        if mayHaveActed { fields["may_have_acted"] = true }
        fields["origin"] = origin?.json
        fields["started_in"] = startingCall?.json
        fields["bounds"] = bounds?.json
        if rowCheck != nil { fields["count_rows"] = .string(RowCheck.statement) }
        fields["warning"] = access?.warning.map(JSONValue.string)
        if !values.secrets.isEmpty { fields["secrets"] = .texts(values.secrets.keys.sorted()) }
        return fields
    }

    /// Judges what a transaction has found: its counts of rows, or the results of its repeated reads.
    func answer(toCheck request: JSONValue) -> JSONValue {
        let counts: [String] = request.texts("rows")
        guard counts.count == 2 else { return .bool(allowsCommit(RepeatedRead.all(request["results"]))) }
        return .text(rowCheck?.refusal(before: counts[0], after: counts[1]))
    }

    /// The fields that ask for the repetition of strict reads.
    func fields(token: Int64?, repeating tags: [String: String], explains: Bool) -> [String: JSONValue] {
        fields(token: token).merging(["repeat": JSONValue(texts: tags), "explains": .bool(explains)]) { $1 }
    }
}

extension PersonsAnswer {
    fileprivate var json: JSONValue {
        switch self {
        case .approved(let details, let by): ["approved": true, "details": details, "by": .string(by)]
        case .denied(let reason, let by): ["approved": false, "reason": .string(reason), "by": .string(by)]
        case .expired: ["approved": false, "expired": true]
        }
    }
}
