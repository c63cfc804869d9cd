import HoldfastAgents
import HoldfastHistory
import HoldfastRuntime

/// Stands in for a model that reads records, thinks, and changes them. It keeps no state: it knows what its
/// conversation says, and reads again after a failure.
struct RaceModel: Model {
    /// A call that writes one record or two, and needs a further one unchanged.
    struct Change: Sendable, Hashable, Codable {
        let tool: String
        let write: String
        /// The same as ``write`` if only one record is written.
        let also: String
        let keep: String

        var records: Set<String> { [write, also, keep] }
    }

    /// A run's task, which the workers find in its settings.
    struct Order: Sendable, Hashable, Codable {
        let run: String
        /// Later changes rest on the same reads as the first, and on the run's own writes.
        let changes: [Change]

        /// Every third run reads through a list of all records.
        var lists: Bool { run.utf8.reduce(0) { $0 + Int($1) } % 3 == 0 }
    }

    /// The arguments of a call that writes.
    struct Arguments: Sendable, Codable {
        let write: String
        let also: String
        let keep: String
        /// The versions of these records, as the model knows them.
        let seen: [String]
    }

    private static let longestThought: UInt64 = 60

    let order: Order
    let runtime: any Runtime

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        let (turn, open, versions): (Int, ArraySlice<Change>, [String: String]) = recall(request.messages)
        func answer(_ words: String, _ calls: [(tool: String, arguments: JSONValue)]) -> ModelResponse {
            let made: [ToolCall] = calls.enumerated().map {
                ToolCall(id: "call_\(turn)_\($0)", tool: $1.tool, arguments: $1.arguments.text)
            }
            return ModelResponse(
                text: "Turn \(turn): \(words)", calls: made, finishReason: made.isEmpty ? .stop : .toolCalls)
        }
        guard let change = open.first else { return answer("All is written.", []) }
        let unread: [String] = Set(open.flatMap(\.records)).subtracting(versions.keys).sorted()
        guard unread.isEmpty else {
            if order.lists { return answer("I list.", [(RaceWork.lister, [:])]) }
            return answer("I read.", unread.map { (RaceWork.reader, ["record": .string($0)]) })
        }
        do { try await runtime.sleep(for: .milliseconds(runtime.randomBits() % Self.longestThought)) } catch {
            throw .cancelled
        }
        let seen: [JSONValue] = [change.write, change.also, change.keep].map { .string(versions[$0] ?? "") }
        let arguments: JSONValue = [
            "write": .string(change.write), "also": .string(change.also), "keep": .string(change.keep),
            "seen": .array(seen),
        ]
        return answer("I write.", [(change.tool, arguments)])
    }

    /// The number of the next turn, the changes that are still to be made, and the versions that the model knows.
    private func recall(_ messages: [Message]) -> (Int, ArraySlice<Change>, [String: String]) {
        var (turns, open): (Int, ArraySlice<Change>) = (0, order.changes[...])
        var versions: [String: String] = [:]
        for message in messages {
            if case .assistant = message { turns += 1 }
            guard case .tool(_, let result) = message else { continue }
            if result == CarefulPerson.result, let change = open.popFirst() {
                let key: String = ToolContext(runID: order.run, step: turns, index: 0).idempotencyKey
                (versions[change.write], versions[change.also]) = (key, key)
            } else if let listed = (try? JSONValue(text: result))?[RaceWork.lister] {
                for record in order.changes.flatMap(\.records) {
                    versions[record] = listed[record]?.string ?? RecordChange.initial
                }
            } else if let read = (try? JSONValue(text: result))?.object {
                for (record, version) in read { versions[record] = version.string }
            } else {
                versions = [:]
            }
        }
        return (turns + 1, open, versions)
    }
}
