import HTTPTypes
import HoldfastAgents

extension Form {
    /// A person's answer to a question.
    var verdict: RunDecision.Verdict {
        get throws(Refusal) {
            switch self["decision"] {
            case "approve":
                let (before, now) = (try json("original"), try json("arguments"))
                // A literal nil would become JSON's null here.
                return .approve(arguments: now == before ? JSONValue?.none : now)
            case "deny": return .deny(reason: self["reason"])
            case "settle": return .settle(result: self["reason"].isEmpty ? .null : .string(self["reason"]))
            default: throw Refusal(.badRequest, "invalid", "a decision is approve, deny or settle")
            }
        }
    }

    private func json(_ field: String) throws(Refusal) -> JSONValue {
        do { return try JSONValue(exactly: self[field]) } catch {
            throw Refusal(.badRequest, "invalid", "the arguments are \(error): correct them, and answer again")
        }
    }
}
