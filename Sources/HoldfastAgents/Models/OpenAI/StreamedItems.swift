/// The items of a streamed answer of the Responses API.
///
/// A stream has each item three times: in deltas, when it is done, and in the last event. Gateways leave any of these
/// incomplete, so each fills the gaps of the others.
struct StreamedItems {
    private var done: [Int64: [JSONValue]] = [:]
    private var arguments: [Int64: String] = [:]

    mutating func add(arguments piece: String, at index: Int64) { arguments[index, default: ""] += piece }

    /// Ollama gives several items the same index.
    mutating func finish(_ item: JSONValue, at index: Int64) {
        let deltas: JSONValue? = arguments.removeValue(forKey: index).map { ["arguments": .string($0)] }
        done[index]?.removeAll { $0["type"] == item["type"] && $0["call_id"] == item["call_id"] }
        done[index, default: []].append(item["call_id"] == nil ? item : Self.filled(item, from: deltas))
    }

    /// - Parameter output: The items in the last event.
    /// - Returns: nil if the stream had no items, not even an empty list.
    func completed(by output: [JSONValue]?) -> [JSONValue]? {
        if done.isEmpty { return output }
        let known: [String?: [JSONValue]] = Dictionary(grouping: output ?? [], by: Self.id)
        let items: [JSONValue] = done.sorted { $0.key < $1.key }.flatMap(\.value).map { item in
            Self.filled(item, from: Self.id(item).flatMap { known[$0]?.first { $0["type"] == item["type"] } })
        }
        // By type and not by id: a gateway that makes new ids for the last event must not double a call.
        let types: Set<JSONValue?> = Set(items.map { $0["type"] })
        let missing: [JSONValue] = (output ?? []).filter { !types.contains($0["type"]) }
        return missing.filter { $0["type"] == "reasoning" } + items + missing.filter { $0["type"] != "reasoning" }
    }

    private static func id(_ item: JSONValue) -> String? { item["call_id"]?.string ?? item["id"]?.string }

    private static func filled(_ item: JSONValue, from other: JSONValue?) -> JSONValue {
        let gaps: [JSONValue] = [.null, "", []]
        return item.adding((other?.object ?? [:]).filter { gaps.contains(item[$0.key] ?? .null) })
    }
}
