import HoldfastAgentFiles
import HoldfastAgents
import HoldfastYAML

/// How far the model has come with the calls of a task, and what it has read.
struct TaskProgress: Sendable {
    private struct Reading: Sendable {
        let name: String
        let value: JSONValue
        let looksFailed: Bool
    }

    private let calls: [Race.Call]
    private var position: Int = 0
    /// The positions of the writes that have succeeded. They are not made again after a refusal.
    private var written: Set<Int> = []
    private var readings: [Reading] = []
    private(set) var failures: Int = 0

    init(_ calls: [Race.Call]) { self.calls = calls }

    /// Moves on to the call that is due; nil if the task is done.
    mutating func next() throws(Conversation.Refusal) -> (call: Race.Call, arguments: JSONValue)? {
        while position < calls.count {
            let call: Race.Call = calls[position]
            do throws(Template.Mistake) {
                if !written.contains(position), try call.condition?.holds(in: value) != false {
                    return (call, try Template.fill(call.arguments, from: value))
                }
                position += 1
            } catch {
                // Data may contain any word, so a read has failed only if it also lacks what the model needs.
                guard readings.contains(where: \.looksFailed), failures + 1 < RaceModel.attempts else {
                    throw Conversation.Refusal(reason: "the model cannot call \(call.tool): \(error). \(advice)")
                }
                startAgain()
            }
        }
        return nil
    }

    /// Takes the result of the call that ``next()`` has returned.
    mutating func apply(result: String, looksFailed: Bool) {
        let call: Race.Call = calls[position]
        if call.isWrite, looksFailed { return startAgain() }
        if call.isWrite {
            written.insert(position)
        } else {
            let value: JSONValue = call.form?.match(result).map(JSONValue.object) ?? Self.parse(result)
            readings.append(Reading(name: call.name, value: value, looksFailed: looksFailed))
        }
        position += 1
    }

    private mutating func startAgain() { (position, readings, failures) = (0, [], failures + 1) }

    private var advice: String {
        guard !readings.isEmpty else { return "List a read before it" }
        let results: String = readings.map { "\($0.name) gave \($0.value.text.brief)" }.joined(separator: "; ")
        return "So far, \(results). If that is prose, give the read its form: result: \"The balance is {cents}.\""
    }

    /// The newest read that has such a name or such a field decides.
    private func value(of name: String) -> JSONValue? {
        for reading in readings.reversed() {
            if name == reading.name { return reading.value }
            if let value = Self.find(String(name.trimmingPrefix("\(reading.name).")), in: reading.value) {
                return value
            }
        }
        return nil
    }

    /// Frameworks wrap a result in objects, in lists and in texts, so a field is also looked for inside these.
    private static func find(_ name: String, in value: JSONValue) -> JSONValue? {
        if let found = value.field(name) { return found }
        let unwrapped: [JSONValue] = value.string.map { [parse($0)] }?.filter { $0 != value } ?? []
        let inner: [JSONValue] = value.object?.sorted { $0.key < $1.key }.map(\.value) ?? value.array ?? unwrapped
        return inner.lazy.compactMap { find(name, in: $0) }.first
    }

    private static func parse(_ result: String) -> JSONValue {
        if let json = try? JSONValue(text: result) { return json }
        // Python prints a dictionary in a form that is YAML, but not JSON.
        guard result.hasPrefix("{") || result.hasPrefix("["), let node = try? FileNode.parse(result) else {
            return .string(result)
        }
        return node.json
    }
}
