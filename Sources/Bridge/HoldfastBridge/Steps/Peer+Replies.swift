import HoldfastAgents
import HoldfastWorkflows

extension Peer {
    func reply(to request: Int64, with result: StepResult) {
        send(.object(result.fields.merging(["id": .integer(request)]) { $1 }))
    }

    /// - Parameter request: The request that gets the events of the execution.
    func send(_ reply: CodeReply, execution: Int64, of request: Int64) {
        switch reply {
        case .dropped(let step): fail(step, BridgeError(.cancelled, "the step was cancelled"))
        case .unwind(let step): tell("unwind", to: step)
        case .stalled(let inquiry, let length):
            let fields: [String: JSONValue] = [
                "execution": .integer(execution), "inquiry": .integer(Int64(inquiry)),
                "seconds": .integer(length.components.seconds),
            ]
            tell("stalled", to: request, fields)
        case .timer(let name, let turn):
            var fields: [String: JSONValue] = turn.fields
            (fields["execution"], fields["timer"]) = (.integer(execution), .string(name))
            tell("timer", to: request, fields)
        case .results(let results, let turn):
            for (step, result) in results {
                var fields: [String: JSONValue] = turn.fields.merging(result.fields) { own, _ in own }
                fields["id"] = .integer(step)
                if results.count > 1 { fields["together"] = .integer(Int64(results.count)) }
                send(.object(fields))
            }
        }
    }
}

extension CodeTurn {
    fileprivate var fields: [String: JSONValue] {
        var fields: [String: JSONValue] = ["turn": .integer(Int64(serial))]
        fields["entry"] = entry.map { .integer(Int64($0)) }
        return fields
    }
}

extension StepResult {
    fileprivate var fields: [String: JSONValue] {
        var fields: [String: JSONValue] = [:]
        fields["type"] = details.type
        switch outcome {
        case .succeeded(let value): fields["ok"] = value
        case .failed(let message), .unknown(let message):
            var error: BridgeError = BridgeError(.stepFailed, message)
            error.details = [
                "may_have_taken_effect": .bool(details.mayHaveTakenEffect), "denied": .bool(details.isDenied),
                "decided": .bool(details.isDecided),
            ]
            error.details["conflict"] = conflict?.json
            fields["error"] = error.json
        }
        return fields
    }
}
