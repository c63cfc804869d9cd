import HoldfastRuntime
import HoldfastValues

/// Gives a stored entry the members that its release did not write. Each entry passes here once, when it is read.
///
/// Releases up to 963d7aab recorded some facts only in sentences. Nothing else may match a message, and these texts
/// must never change.
enum JournalUpgrade {
    /// Up to 0.8.0, two kinds of entries were stored under the names of others.
    static func kind(of json: JSONValue, storedAs kind: String) -> String {
        switch kind {
        case "deferred" where json["unknown"] != nil: "retrying"
        case "sent" where json["request"] != nil: "requested"
        default: kind
        }
    }

    static func apply(to json: JSONValue, kind: String) -> JSONValue {
        guard var members = json.object else { return json }
        switch kind {
        case "ended": return withDetails(json)
        case "created":
            guard let steps = members["steps"]?.array else { return json }
            members["steps"] = .array(steps.map { .array(($0.array ?? []).map(withDetails)) })
        case "asked" where members["admitsStarter"] == nil:
            // Only the question about a tool's call has that tool's parameters.
            members["admitsStarter"] = .bool(members["parameters"] == nil || members["unknown"] != nil)
            // The plain id may be that of an earlier permission for the same call, which must not answer this question.
            if members["unknown"] != nil { members["round"] = members["round"] ?? 2 }
            let times: [WallTime] = lostActivations(in: members["unknown"]?.string ?? "")
            members["lost"] = members["lost"] ?? .array(times.map { .integer($0.microseconds) })
        case "finished" where members["notUndone"] == nil && members["status"] == "failed":
            members["notUndone"] = .texts(notUndone(in: members["reason"]?.string ?? ""))
        default: return json
        }
        return .object(members)
    }

    private static func withDetails(_ call: JSONValue) -> JSONValue {
        guard call["mayHaveTakenEffect"]?.bool == nil, let message = call["failed"]?.string, var members = call.object
        else { return call }
        members["mayHaveTakenEffect"] = .bool(
            message.contains("may have taken effect")
                || message.contains("These calls of it have taken effect and must not be made again"))
        members["denied"] = .bool(
            message == "nobody allowed the step in time" || message.hasPrefix("a person refused the step: "))
        members["cancelled"] = .bool(
            ["the step was cancelled", "the step was cancelled while it ran"].contains(message))
        return .object(members)
    }

    /// The activations whose lost calls a question is about. Empty for other questions.
    private static func lostActivations(in message: String) -> [WallTime] {
        guard message.hasPrefix("the store has lost a part of this run, or its id was used before") else { return [] }
        return message.matches(of: /a worker that took it at (\S+) had begun/).compactMap {
            RQTime.parse(String($0.output.1))
        }
    }

    /// The steps that a failed undo has left.
    private static func notUndone(in reason: String) -> [String] {
        let names: Substring? = reason.matches(of: /\nNot undone: (.*)\. Resume the run to try again\./).last?.output.1
        return names?.split(separator: ", ").map(String.init) ?? []
    }
}
