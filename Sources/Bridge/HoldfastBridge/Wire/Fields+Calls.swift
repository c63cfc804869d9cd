import HoldfastAgents
import HoldfastWorkflows

extension Fields {
    /// The version of the protocol. It changes only when a message changes its meaning; fields may be added.
    static let version: Int64 = 1
    /// The most bytes of a message: a result of 32 MiB in Base64 or with its escapes, and some room.
    static let longestMessage: Int = 64 << 20

    func rules(effect: ToolEffect? = nil) throws(BridgeError) -> ToolRules {
        var rules: ToolRules
        do { rules = try ToolRules(json, effect: effect, replaying: replayRules) } catch {
            throw BridgeError(.invalid, error.description)
        }
        if self["name_values"] != nil || self["name_function"] != nil {
            rules.names.given.asked = self["arguments"] ?? [:]
            rules.names.given.values = self["name_values"]?.object ?? [:]
            rules.names.given.inputs = try texts("name_inputs") + texts("name_function")
        }
        rules.mayOutliveAttempt = true
        return rules
    }

    /// The rules, with the look-up if the message has one.
    /// - Parameter ask: Has the client execute the look-up's function, and returns the `ok` of its answer.
    func rules(
        lookingUp ask: @escaping @Sendable (JSONValue, ToolContext) async throws -> JSONValue
    ) throws(BridgeError) -> ToolRules {
        var rules: ToolRules = try self.rules()
        guard let fields = self["look_up"] else { return rules }
        guard fields.object != nil else { throw Self.wrong("look_up", "an object") }
        do {
            try rules.addLookUp(fields) { arguments, context in
                let answer: JSONValue = try await ask(arguments, context)
                guard let isFound = answer["found"]?.bool else { return .uncertain("its answer has no 'found'") }
                return isFound ? .found(answer["result"] ?? .null) : .notFound
            }
        } catch {
            throw BridgeError(.invalid, error.description)
        }
        return rules
    }

    /// The result in an answer to a call of a tool or a step. The context gets its tags.
    func result(for context: ToolContext, isPure: Bool) throws(ToolError) -> JSONValue {
        for (name, tag) in self["tags"]?.texts ?? [:] {
            do { try context.report(tag: tag, of: name) } catch {
                // A write has taken effect by now. Without its tag, its author has a conflict at worst.
                if isPure { throw error }
            }
        }
        if let use = self["commit_lock"], let database = use["database"]?.string,
            let held = try? Fields(use).span("seconds")
        {
            context.access?.report(commitLockOf: database, held: held)
        }
        return try result()
    }

    /// The result in an answer to a call.
    /// - Throws: `ToolError`. Only a refusal says that nothing happened.
    func result() throws(ToolError) -> JSONValue {
        guard let error = self["error"] else { return json["ok"] ?? .null }
        let message: String = error["message"]?.string ?? "the call failed"
        switch error["code"]?.string {
        case "refused":
            var refusal: ToolError = error["final"] == true ? .neverApplied(message) : .refused(message)
            refusal.isUndeclared = error["undeclared"] == true
            refusal.isDefect = error["defect"] == true
            throw refusal
        case "conflict":
            var conflict: ToolError = .conflict(message)
            conflict.coversAllAttempts = error["final"] == true
            conflict.staleNames = error.texts("names")
            conflict.asksAgain = error["again"] == true
            throw conflict
        default: break
        }
        switch error["cause"]?.string {
        case "outage": throw .outage(message)
        case "permanent": throw .permanent(message)
        default: throw .outcomeUnknown(message)
        }
    }

    /// - Throws: if the other side speaks another version.
    func checkVersion(of other: String) throws(BridgeError) {
        guard self["protocol"]?.integer != Self.version else { return }
        throw BridgeError(
            .version,
            "\(other) speaks version \(self["protocol"]?.text ?? "0") of the protocol, and the program holdfast "
                + "version \(Self.version): install the same release of both")
    }
}

extension JSONValue {
    /// The value as a line of the protocol.
    var line: [UInt8] { bytes + [UInt8(ascii: "\n")] }
}
