import HoldfastRuntime
import HoldfastValues

/// The stored form of events. Fields may be added, because readers ignore unknown ones. No field may be renamed.
extension RunEvent {
    /// The event's name in the store and in what commands print.
    public var kind: String {
        switch self {
        case .created: "created"
        case .begun: "begun"
        case .answered, .reported: "answered"
        case .planned: "planned"
        case .joined: "joined"
        case .withdrawn: "withdrawn"
        case .marked: "marked"
        case .called: "called"
        case .deferred: "deferred"
        case .retrying: "retrying"
        case .lookUp: "lookup"
        case .observed: "observed"
        case .blocked: "blocked"
        case .reserved: "reserved"
        case .returned: "returned"
        case .conflicted: "conflicted"
        case .carried: "carried"
        case .ended: "ended"
        case .asked: "asked"
        case .decided: "decided"
        case .said: "said"
        case .sent: "sent"
        case .requested: "requested"
        case .cancelled: "cancelled"
        case .waiting: "waiting"
        case .parked: "parked"
        case .rewound: "rewound"
        case .forgot: "forgot"
        case .shortened: "shortened"
        case .finished: "finished"
        case .reopened: "reopened"
        }
    }

    /// The event without its kind, as a JSON object.
    public var json: JSONValue {
        switch self {
        case .created(let request): request.json
        case .begun(let worker, let opening):
            .object(["worker": .string(worker)], "opening", opening.map { .array($0.map(\.json)) })
        case .answered(let response, let heard):
            .object(["heard": .integer(Int64(heard))].merging(response.members) { own, _ in own })
        case .reported(let turn):
            .object(
                turn.response.members.merging(["key": .string(turn.key), "model": .string(turn.model)]) { $1 }, "cost",
                turn.cost.map { .number($0) })
        case .planned(let steps): ["steps": .array(steps.map(\.json))]
        case .joined(let steps, let seen): ["steps": .array(steps.map(\.json)), "seen": .integer(Int64(seen))]
        case .withdrawn(let place): ["call": place.json]
        case .marked(.timerSet(let name, let due)): ["timer": .string(name), "due": .integer(due.microseconds)]
        case .marked(.timerFired(let name)): ["timer": .string(name)]
        case .marked(.patched(let name)): ["patch": .string(name)]
        case .called(let place, let attempt): ["call": place.json, "attempt": .integer(Int64(attempt))]
        case .deferred(let place, let wait, let attempt):
            ["call": place.json, "attempt": .integer(Int64(attempt)), "wait": wait.json]
        case .retrying(let place, let time, let reason, let attempt):
            [
                "call": place.json, "attempt": .integer(Int64(attempt)), "unknown": .string(reason),
                "wait": ToolWait.until(time).json,
            ]
        case .lookUp(let place, let event): .object(event.members, "call", place.json)
        case .observed(let place, let observation): .object(observation.members, "call", place.json)
        case .blocked(let place, let blockage): .object(blockage.members, "call", place.json)
        case .reserved(let place, let reservation): .object(["call": place.json], "reservation", reservation?.json)
        case .returned(let ids): ["reservations": .texts(ids)]
        case .conflicted(let place, let conflict): .object(conflict.storedMembers, "call", place.json)
        case .carried(let reads): ["reads": reads.json]
        case .ended(let place, let outcome, let spent): Self.ended(place, outcome, spent)
        case .asked(let place, let question):
            .object(["call": place.json].merging(question.members) { own, _ in own })
        case .decided(let place, let decision):
            .object(["call": place.json].merging(decision.members) { own, _ in own })
        case .said(let text, let by): ["text": .string(text), "by": .string(by)]
        case .sent(let name, let data, let by): ["name": .string(name), "data": data, "by": .string(by)]
        case .requested(let name, let data, let id, let by):
            ["name": .string(name), "data": data, "request": .string(id), "by": .string(by)]
        case .cancelled(let reason, let by): ["reason": .string(reason), "by": .string(by)]
        case .parked(let reason, let places):
            ["reason": .string(reason), "repeating": .texts(places.map(\.description))]
        case .rewound(let rewind, let by): .object(rewind.members, "by", by.map(JSONValue.string))
        case .waiting(let reason, let isOutage): ["for": .string(reason), "outage": .bool(isOutage)]
        case .forgot(let first, let count): ["first": .integer(Int64(first)), "count": .integer(Int64(count))]
        case .shortened(let bytes): ["results": .integer(Int64(bytes))]
        case .finished(let end): end.json
        case .reopened(let turns, let by): ["turns": .integer(Int64(turns)), "by": .string(by)]
        }
    }

    private static func ended(_ place: CallPlace, _ outcome: CallOutcome, _ spent: TokenUsage) -> JSONValue {
        var members = outcome.members
        members["call"] = place.json
        if spent != TokenUsage() {
            members["input"] = .integer(Int64(spent.input))
            members["output"] = .integer(Int64(spent.output))
        }
        return .object(members)
    }

    /// - Throws: `RunError.damaged` for an event that this version cannot read.
    package init(kind: String, json: JSONValue) throws(RunError) {
        let reader = RunReader(kind: kind, json: json)
        switch kind {
        case "created": self = .created(try RunRequest(reader))
        case "begun":
            self = .begun(worker: try reader.string("worker"), opening: try reader.messages("opening"))
        case "answered" where json["key"] != nil:
            self = .reported(
                ReportedTurn(
                    key: try reader.string("key"), model: try reader.string("model"),
                    response: try ModelResponse(reader), cost: json["cost"]?.double))
        case "answered": self = .answered(try ModelResponse(reader), heard: try reader.int("heard"))
        case "planned": self = .planned(try reader.calls("steps"))
        case "joined": self = .joined(try reader.calls("steps"), seen: try reader.int("seen"))
        case "withdrawn": self = .withdrawn(try reader.place())
        case "marked" where json["patch"] != nil: self = .marked(.patched(try reader.string("patch")))
        case "marked":
            let name: String = try reader.string("timer")
            let due: WallTime? = json["due"]?.integer.map { WallTime(microseconds: $0) }
            self = .marked(due.map { .timerSet(name, due: $0) } ?? .timerFired(name))
        case "called": self = .called(try reader.place(), attempt: try reader.int("attempt"))
        case "retrying":
            let time: WallTime = WallTime(microseconds: Int64(try reader.at(try reader.value("wait")).int("until")))
            self = .retrying(
                try reader.place(), at: time, because: try reader.string("unknown"), attempt: try reader.int("attempt"))
        case "deferred":
            self = .deferred(
                try reader.place(), try ToolWait(reader.at(try reader.value("wait"))),
                attempt: try reader.int("attempt"))
        case "lookup": self = .lookUp(try reader.place(), try LookUpEvent(reader))
        case "observed": self = .observed(try reader.place(), CallObservation(json))
        case "blocked": self = .blocked(try reader.place(), try Blockage(reader))
        case "reserved": self = .reserved(try reader.place(), CapReservation(stored: json["reservation"]))
        case "returned": self = .returned(reservations: json.texts("reservations"))
        case "conflicted": self = .conflicted(try reader.place(), Conflict(json))
        case "carried": self = .carried(ReadSet(stored: json["reads"]))
        case "ended": self = .ended(try reader.place(), try CallOutcome(reader), spent: reader.usage)
        case "asked": self = .asked(try reader.place(), try RunQuestion(reader))
        case "decided": self = .decided(try reader.place(), try RunDecision(reader))
        case "said": self = .said(try reader.string("text"), by: try reader.string("by"))
        case "sent":
            self = .sent(name: try reader.string("name"), data: json["data"] ?? .null, by: try reader.string("by"))
        case "requested":
            self = .requested(
                name: try reader.string("name"), data: json["data"] ?? .null, id: try reader.string("request"),
                by: try reader.string("by"))
        case "cancelled": self = .cancelled(reason: try reader.string("reason"), by: try reader.string("by"))
        case "parked":
            let places = json.texts("repeating").compactMap { CallPlace($0) }
            self = .parked(reason: try reader.string("reason"), repeating: places)
        case "rewound": self = .rewound(RunRewind(stored: json), by: json["by"]?.string)
        case "waiting": self = .waiting(try reader.string("for"), isOutage: json["outage"]?.bool ?? false)
        case "forgot": self = .forgot(first: try reader.int("first"), count: try reader.int("count"))
        case "shortened": self = .shortened(results: try reader.int("results"))
        case "finished": self = .finished(try RunEnd(reader))
        case "reopened": self = .reopened(turns: try reader.int("turns"), by: try reader.string("by"))
        default: throw .damaged("an entry has the unknown kind \(kind.prefix(40)): a later version may have written it")
        }
    }
}

/// Reads the members of one stored event.
package struct RunReader {
    let kind: String
    let json: JSONValue

    func at(_ json: JSONValue) -> RunReader { RunReader(kind: kind, json: json) }

    func value(_ name: String) throws(RunError) -> JSONValue {
        guard let value = json[name] else { throw missing(name) }
        return value
    }

    func string(_ name: String) throws(RunError) -> String {
        guard let text = json[name]?.string else { throw missing(name) }
        return text
    }

    func int(_ name: String) throws(RunError) -> Int {
        guard let number = json[name]?.integer else { throw missing(name) }
        return Int(number)
    }

    func place() throws(RunError) -> CallPlace {
        guard let place = CallPlace(try string("call")) else { throw missing("call") }
        return place
    }

    /// The tokens in the event. Zero if it has none.
    var usage: TokenUsage {
        func count(_ name: String) -> Int { Int(json[name]?.integer ?? 0) }
        return TokenUsage(
            input: count("input"), output: count("output"), cacheRead: count("cacheRead"),
            cacheWrite: count("cacheWrite"))
    }

    func missing(_ name: String) -> RunError { .damaged("an entry '\(kind)' has no valid '\(name)'") }
}

extension JSONValue {
    /// An object with one more member, if that member has a value.
    fileprivate static func object(_ members: [String: JSONValue], _ name: String, _ value: JSONValue?) -> JSONValue {
        var members = members
        members[name] = value
        return .object(members)
    }

    package static func texts(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }

    package func texts(_ name: String) -> [String] { (self[name]?.array ?? []).compactMap(\.string) }
}

extension CallPlace {
    fileprivate var json: JSONValue { .string(description) }
}

extension Message {
    package var json: JSONValue {
        switch self {
        case .system(let text): return ["role": "system", "text": .string(text)]
        case .user(let text): return ["role": "user", "text": .string(text)]
        case .tool(let id, let content): return ["role": "tool", "id": .string(id), "text": .string(content)]
        case .assistant(let text, let calls):
            var members: [String: JSONValue] = ["role": "assistant"]
            members["text"] = text.map { .string($0) }
            if !calls.isEmpty { members["calls"] = .array(calls.map(\.json)) }
            return .object(members)
        }
    }

    init(_ reader: RunReader) throws(RunError) {
        switch try reader.string("role") {
        case "system": self = .system(try reader.string("text"))
        case "user": self = .user(try reader.string("text"))
        case "tool": self = .tool(callID: try reader.string("id"), content: try reader.string("text"))
        case "assistant": self = .assistant(text: reader.json["text"]?.string, calls: try reader.calls())
        default: throw reader.missing("role")
        }
    }
}

extension ToolCall {
    fileprivate var json: JSONValue {
        var members: [String: JSONValue] = [
            "id": .string(id), "tool": .string(tool), "arguments": .string(arguments),
        ]
        members["echo"] = echo
        return .object(members)
    }
}

extension CallTable.Call {
    /// Only an ended step is copied to another run.
    var json: JSONValue {
        guard case .object(var members) = wanted.json else { return .null }
        members["conflict"] = refusal?.json
        members["edited"] = approval.edited
        members["child"] = attempts.awaitedRun.map(JSONValue.string)
        members["setAside"] = setAside.map { $0 == .reusable ? "reusable" : "discarded" }
        guard let outcome else { return .object(members) }
        members.merge(details.members(for: outcome)) { own, _ in own }
        return .object(members.merging(outcome.members) { own, _ in own })
    }

    init(_ reader: RunReader) throws(RunError) {
        self.init(wanted: try reader.call(), stage: .ended(try CallOutcome(reader)))
        details = CallDetails(stored: reader.json)
        approval.edited = reader.json["edited"]
        attempts.awaitedRun = reader.json["child"]?.string
        conflict = reader.json["conflict"].map { .found(Conflict($0)) } ?? .none
        setAside = reader.json["setAside"].map { $0 == "reusable" ? .reusable : .discarded }
    }
}

extension RunReader {
    func messages(_ name: String) throws(RunError) -> [Message]? {
        guard let list = json[name]?.array else { return nil }
        return try list.map { message throws(RunError) in try Message(at(message)) }
    }

    func calls(_ name: String = "calls") throws(RunError) -> [ToolCall] {
        try (json[name]?.array ?? []).map { call throws(RunError) in try at(call).call() }
    }

    fileprivate func call() throws(RunError) -> ToolCall {
        var call = ToolCall(id: try string("id"), tool: try string("tool"), arguments: try string("arguments"))
        call.echo = json["echo"]
        return call
    }
}

extension ModelResponse {
    fileprivate var members: [String: JSONValue] {
        var members: [String: JSONValue] = [
            "finish": .string(finishReason.name), "input": .integer(Int64(usage.input)),
            "output": .integer(Int64(usage.output)),
        ]
        members["echo"] = echo
        if usage.cacheRead > 0 { members["cacheRead"] = .integer(Int64(usage.cacheRead)) }
        if usage.cacheWrite > 0 { members["cacheWrite"] = .integer(Int64(usage.cacheWrite)) }
        members["text"] = text.map { .string($0) }
        if !calls.isEmpty { members["calls"] = .array(calls.map(\.json)) }
        return members
    }

    fileprivate init(_ reader: RunReader) throws(RunError) {
        self.init(
            text: reader.json["text"]?.string, calls: try reader.calls(),
            finishReason: FinishReason(name: try reader.string("finish")),
            usage: reader.usage)
        echo = reader.json["echo"]
    }
}

extension ModelResponse.FinishReason {
    fileprivate var name: String {
        switch self {
        case .stop: "stop"
        case .toolCalls: "tool_calls"
        case .length: "length"
        case .contentFilter: "content_filter"
        case .other(let name): name
        }
    }

    fileprivate init(name: String) {
        self =
            switch name {
            case "stop": .stop
            case "tool_calls": .toolCalls
            case "length": .length
            case "content_filter": .contentFilter
            default: .other(name)
            }
    }
}

extension ToolWait {
    fileprivate var json: JSONValue {
        switch self {
        case .until(let time, let reason):
            .object(
                ["until": .integer(time.microseconds)].merging(reason.map { ["because": .string($0)] } ?? [:]) { $1 })
        case .job(let id, let queue): ["job": .string(id.text), "queue": .string(queue.text)]
        case .run(let id): ["run": .string(id)]
        }
    }

    fileprivate init(_ reader: RunReader) throws(RunError) {
        if let time = reader.json["until"]?.integer {
            self = .until(WallTime(microseconds: time), because: reader.json["because"]?.string)
        } else if let run = reader.json["run"]?.string {
            self = .run(run)
        } else if let id = try? JobID(reader.string("job")), let queue = try? QueueName(reader.string("queue")) {
            self = .job(id, queue: queue)
        } else {
            throw reader.missing("wait")
        }
    }
}

extension CallOutcome {
    fileprivate var members: [String: JSONValue] {
        switch self {
        case .succeeded(let value): ["result": value]
        case .failed(let message): ["failed": .string(message)]
        case .unknown(let message): ["unknown": .string(message)]
        }
    }

    fileprivate init(_ reader: RunReader) throws(RunError) {
        if let message = reader.json["failed"]?.string {
            self = .failed(message)
        } else if let message = reader.json["unknown"]?.string {
            self = .unknown(message)
        } else if let beginning = reader.json["begins"] {
            self = .succeeded(beginning)
        } else {
            self = .succeeded(try reader.value("result"))
        }
    }
}

extension RunEnd {
    fileprivate var json: JSONValue {
        var members: [String: JSONValue] = ["status": .string(status.rawValue), "reason": .string(reason)]
        members["text"] = text.map { .string($0) }
        if !unused.isEmpty { members["unused"] = .texts(unused) }
        if isChanged { members["changed"] = true }
        if isDecided { members["decided"] = true }
        members["raised"] = raised?.json
        if !errorTypes.isEmpty { members["errorTypes"] = .texts(errorTypes) }
        members["undoExtent"] = undoExtent.map { .string($0.rawValue) }
        members["recovery"] = recovery?.json
        members["successor"] = successor.map(JSONValue.string)
        if status == .failed || !notUndone.isEmpty { members["notUndone"] = .texts(notUndone) }
        if !unfinished.isEmpty { members["unfinished"] = .array(unfinished.map(\.json)) }
        if !overwriting.isEmpty { members["overwriting"] = .texts(overwriting) }
        members["effects"] = effects.map { ["done": .texts($0.done), "uncertain": .texts($0.uncertain)] }
        members["conflict"] = conflict.map { .object($0.anonymous.storedMembers) }
        return .object(members)
    }

    fileprivate init(_ reader: RunReader) throws(RunError) {
        guard let status = RunStatus(rawValue: try reader.string("status")) else { throw reader.missing("status") }
        self.init(status, reason: try reader.string("reason"), text: reader.json["text"]?.string)
        unused = reader.json.texts("unused")
        isChanged = reader.json["changed"]?.bool ?? false
        isDecided = reader.json["decided"]?.bool ?? false
        raised = RaisedError(reader.json["raised"])
        errorTypes = reader.json.texts("errorTypes")
        undoExtent = reader.json["undoExtent"]?.string.flatMap(UndoExtent.init(rawValue:))
        recovery = reader.json["recovery"].map(RunRecovery.init(stored:))
        successor = reader.json["successor"]?.string
        notUndone = reader.json.texts("notUndone")
        overwriting = reader.json.texts("overwriting")
        unfinished = (reader.json["unfinished"]?.array ?? []).compactMap(UnfinishedWork.init(stored:))
        effects = reader.json["effects"].map { RunEffects(done: $0.texts("done"), uncertain: $0.texts("uncertain")) }
        conflict = reader.json["conflict"].map(Conflict.init)
    }
}

extension [Message] {
    package init(memory bytes: [UInt8], of thread: String) throws(RunError) {
        let list: [JSONValue]
        do { list = try JSONValue(bytes: bytes).array ?? [] } catch {
            throw .damaged("the memory of the thread \(thread) is \(error)")
        }
        self = try list.map { message throws(RunError) in try Message(RunReader(kind: "memory", json: message)) }
    }
}
