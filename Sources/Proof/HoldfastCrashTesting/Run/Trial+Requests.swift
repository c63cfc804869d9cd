import HoldfastAgents
import HoldfastRaces
import HoldfastRuntime

/// A request at a boundary.
struct Request: Sendable {
    enum Subject: Sendable {
        case model(ModelAPI)
        case effect(ServiceCall)
    }

    let exchange: Exchange
    let subject: Subject
    /// The index of its boundary in the record.
    let boundary: Int

    var title: String { if case .effect(let call) = subject { call.identity } else { "a request to the model" } }
}

/// An answer that the program does not have yet.
struct Served: Sendable {
    let answer: Answer
    var reply: ModelReply?
    /// The task of a race that the reply is for.
    var racer: Racer?
    /// Whether the model of a race has seen the result of a call.
    var followsResult: Bool = false
}

extension Trial {
    func receive(_ exchange: Exchange) async {
        requests += 1
        lastRequest = runtime.now
        defer { wakeUp.signal() }
        guard requests <= Self.requestLimit else { return exchange.cut() }
        await landLateRequest()
        let routes: [Route] = file.routes.filter { $0.variable == exchange.origin.service }
        let call: ServiceCall? = ServiceCall(exchange, routes: routes, run: id)
        let request: Request
        if let call, call.route.isEffect {
            if record.injection == nil { record.problem = record.problem ?? call.mistake }
            request = Request(exchange: exchange, subject: .effect(call), boundary: pass(.effect, title: call.identity))
        } else if exchange.origin.service == nil, let api = Self.api(of: exchange) {
            request = Request(
                exchange: exchange, subject: .model(api), boundary: pass(.model, title: "the model is asked"))
        } else if let call, file.isRace {
            return hold(exchange, .service(call))
        } else {
            return exchange.respond(await answerOther(exchange, call, routes))
        }
        if file.isRace {
            switch request.subject {
            case .effect(let call): return hold(exchange, .service(call))
            case .model(let api): return think(exchange, await ask(exchange, api: api))
            }
        }
        round.hasRequests = true
        startup = startup ?? processes.first(where: \.isProgram)?.started.duration(to: runtime.now)
        if held != nil {
            held?.append(request)
        } else if isMeantForFault(request) {
            record.isInjected = true
            trapped = request
        } else {
            deliver(await serve(request), to: request)
        }
    }

    /// Lets the model or the service do its work.
    func serve(_ request: Request) async -> Served {
        switch request.subject {
        case .effect(let call): return Served(answer: await apply(call, request.exchange))
        case .model(let api):
            let served: Served = await ask(request.exchange, api: api)
            let process: Int = request.exchange.origin.process
            guard let reply = served.reply else {
                note(
                    .model, "the model refuses: \(record.refusal ?? "status \(served.answer.status)")", process: process
                )
                return served
            }
            let tools: String = reply.calls.map(\.tool).joined(separator: ", ")
            record.boundaries[request.boundary].title =
                "the model \(tools.isEmpty ? "answers" : "calls \(tools)")".brief
            note(.model, "the model \(reply.summary)", process: process)
            return served
        }
    }

    func deliver(_ served: Served, to request: Request) {
        if let reply = served.reply {
            round.isInDoubt = false
            if reply.isFinal { record.hasFinalAnswer = true }
        }
        request.exchange.respond(served.answer)
    }

    private static func api(of exchange: Exchange) -> ModelAPI? {
        let endings: [(String, ModelAPI)] = [
            ("/chat/completions", .chatCompletions), ("/responses", .responses), ("/messages", .messages),
        ]
        return exchange.method == "POST" ? endings.first { exchange.path.hasSuffix($0.0) }?.1 : nil
    }

    private func ask(_ exchange: Exchange, api: ModelAPI) async -> Served {
        if let upstream = context.upstream {
            let answer: Answer = await forward(exchange, to: upstream)
            record.refusal = answer.isSuccess ? nil : "status \(answer.status)"
            guard answer.isSuccess else { return Served(answer: answer) }
            let reply: ModelReply = ModelReply(reading: answer, api: api)
            // A request without tools asks for a title or a summary, and is no turn of the task.
            let hasTools: Bool = (try? JSONValue(bytes: exchange.body))?["tools"]?[0] != nil
            if hasTools { record.recording.append(reply.turn) }
            return Served(answer: answer, reply: reply)
        }
        do throws(Conversation.Refusal) {
            var body: JSONValue = (try? JSONValue(bytes: exchange.body)) ?? .null
            if api == .responses { body = try responses.completing(body) }
            let (conversation, effects): (Conversation, Int) = (try Conversation(body, api: api), record.effects.count)
            let racer: Racer? = racer(of: exchange.origin.process).flatMap {
                record.race?.model?.racer(of: conversation, askedBy: $0)
            }
            let reply: ModelReply? =
                if let racer {
                    try record.race?.model?.reply(to: conversation, for: racer)
                } else {
                    try record.model?.reply(to: conversation, effects: effects)
                }
            guard let reply else { throw Conversation.Refusal(reason: "there is no script") }
            if api == .responses { responses.store(reply, to: body) }
            record.refusal = nil
            return Served(
                answer: reply.answer(to: body, api: api), reply: reply, racer: racer,
                followsResult: !conversation.calls.isEmpty)
        } catch {
            // The other task of a race may ask next, and its answer must not hide this.
            if file.isRace { record.problem = record.problem ?? "the model refused a request: \(error.reason)" }
            record.refusal = error.reason
            return Served(answer: .error(400, error.reason))
        }
    }

    func apply(_ call: ServiceCall, _ exchange: Exchange) async -> Answer {
        let title: String = call.identity + (call.key.map { ", key \($0)" } ?? "")
        let process: Int = exchange.origin.process
        var real: Answer?
        if let address = call.route.forward {
            let answer: Answer = await forward(exchange, to: address)
            guard call.isAccepted(by: answer) else {
                note(.request, "\(title): the service refuses (status \(answer.status))", process: process)
                return answer
            }
            real = answer
        }
        switch record.effects.apply(call) {
        case .done(let number):
            note(.effect, title, process: process)
            return real ?? call.success(number: number)
        case .replayed(let number):
            note(.request, "\(title): the service knows the key, and does nothing", process: process)
            return real ?? call.success(number: number)
        case .conflict:
            note(.request, "\(title): the service knows the key from another request", process: process)
            return real ?? call.conflict
        }
    }

    /// Answers a request that is no boundary.
    /// - Parameter routes: Those of the service that was asked.
    func answerOther(_ exchange: Exchange, _ call: ServiceCall?, _ routes: [Route]) async -> Answer {
        let tools: [String] = routes.compactMap(\.tool)
        // MCP clients open a stream for messages of the server, which may refuse it.
        if call == nil, !tools.isEmpty, exchange.method == "GET" { return .error(405, "no stream") }
        if let call, let listing = call.route.listing, call.route.forward == nil {
            return list(call, listing, for: exchange.origin.process)
        }
        if let call { note(.request, call.identity, process: exchange.origin.process) }
        if let address = exchange.origin.service == nil ? context.upstream : routes.first?.forward {
            return await forward(exchange, to: address)
        }
        if let call { return call.success(number: 0) }
        var title: String = "\(exchange.method) \(exchange.path)"
        let message: JSONValue? = try? JSONValue(bytes: exchange.body)
        if !tools.isEmpty, let message, message["jsonrpc"] != nil {
            if message["method"] == "tools/call" {
                title = message["params"]?["name"]?.string ?? title
                record.problem = record.problem ?? "the program calls \(title); list it under 'effects' or 'reads'"
            }
            return StandInMCP.answer(message, tools: tools, script: context.script)
        }
        title += " to \(exchange.origin.service ?? "the model")"
        note(.request, "\(title): the stand-in does not know this request", process: exchange.origin.process)
        if exchange.origin.service == nil || ["GET", "HEAD", "OPTIONS"].contains(exchange.method) {
            record.unknownRead = record.unknownRead ?? title
        } else {
            record.problem = record.problem ?? "the program sends \(title); list it under 'effects' or 'reads'"
        }
        return .error(404, "the crash file does not list \(title)")
    }

    private func forward(_ exchange: Exchange, to address: String) async -> Answer {
        do { return try await exchange.forward(to: address, client: context.client) } catch {
            // Nobody knows what the real server has done.
            record.problem = record.problem ?? "a forwarded request got no answer: \(error)"
            return .error(502, "the real server did not answer")
        }
    }
}
