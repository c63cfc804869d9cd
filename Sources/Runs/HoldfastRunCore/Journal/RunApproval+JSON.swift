import HoldfastRuntime

// The stored forms of questions and their answers.

extension RunQuestion {
    var members: [String: JSONValue] {
        var members: [String: JSONValue] = ["tool": .string(tool), "arguments": arguments]
        if case .unknownOutcome(let message) = reason { members["unknown"] = .string(message) }
        members["expires"] = expires.map { .integer($0.microseconds) }
        members["note"] = note.map { .string($0) }
        members["description"] = description.map { .string($0) }
        members["parameters"] = parameters
        members["control"] = control?.json
        if !standsDespite.isEmpty { members["standsDespite"] = .texts(standsDespite) }
        if number != 1 { members["round"] = .integer(Int64(number)) }
        if approvers != 1 { members["approvers"] = .integer(Int64(approvers)) }
        if excludesStarter { members["excludesStarter"] = true }
        members["admitsStarter"] = .bool(admitsStarter)
        if reason != .permission { members["lost"] = .array(lostActivations.map { .integer($0.microseconds) }) }
        return members
    }

    init(_ reader: RunReader) throws(RunError) {
        reason = reader.json["unknown"]?.string.map { .unknownOutcome($0) } ?? .permission
        tool = try reader.string("tool")
        arguments = try reader.value("arguments")
        expires = reader.json["expires"]?.integer.map { WallTime(microseconds: $0) }
        (note, description) = (reader.json["note"]?.string, reader.json["description"]?.string)
        parameters = reader.json["parameters"]
        control = reader.json["control"].map(ControlQuestion.init(stored:))
        standsDespite = reader.json.texts("standsDespite")
        number = Int(reader.json["round"]?.integer ?? 1)
        approvers = Int(reader.json["approvers"]?.integer ?? 1)
        excludesStarter = reader.json["excludesStarter"]?.bool ?? false
        admitsStarter = reader.json["admitsStarter"] == true
        lostActivations = (reader.json["lost"]?.array ?? []).compactMap(\.integer).map { WallTime(microseconds: $0) }
    }
}

extension RunDecision {
    /// The part of the answer that decides whether two answers are equal. It does not contain who gave it.
    package var identity: String { JSONValue.object(RunDecision(verdict, by: "").members).text }

    package var members: [String: JSONValue] {
        var members: [String: JSONValue] = ["by": .string(by)]
        switch verdict {
        case .approve(let arguments):
            members["verdict"] = "approve"
            members["arguments"] = arguments
        case .deny(let reason):
            members["verdict"] = "deny"
            members["reason"] = .string(reason)
        case .settle(let result):
            members["verdict"] = "settle"
            members["result"] = result
        }
        return members
    }

    init(_ reader: RunReader) throws(RunError) {
        by = try reader.string("by")
        switch try reader.string("verdict") {
        case "approve": verdict = .approve(arguments: reader.json["arguments"])
        case "deny": verdict = .deny(reason: try reader.string("reason"))
        case "settle": verdict = .settle(result: try reader.value("result"))
        default: throw reader.missing("verdict")
        }
    }
}
