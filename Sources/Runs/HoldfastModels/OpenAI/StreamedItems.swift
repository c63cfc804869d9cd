/// The items of a streamed answer of the Responses API.
///
/// A stream has each item three times: in deltas, when it is done, and in the last event. Gateways leave any of these
/// incomplete, so each fills the gaps of the others.
struct StreamedItems {
    private var done: [Int64: [JSONValue]] = [:]
    /// The calls that have begun and are not done.
    private var begun: [Int64: JSONValue] = [:]
    private var begunCount: Int = 0
    private var arguments: [Int64: String] = [:]

    var isEmpty: Bool { done.isEmpty && begun.isEmpty }

    mutating func begin(_ item: JSONValue, at index: Int64) {
        guard Self.isCall(item) else { return }
        if let before = begun[index], Self.id(before) != Self.id(item) { finish(before, at: index) }
        if begun.updateValue(item, forKey: index) == nil { begunCount += 1 }
    }

    mutating func add(arguments piece: String, at index: Int64) { arguments[index, default: ""] += piece }

    mutating func set(arguments whole: String, at index: Int64) { if !whole.isEmpty { arguments[index] = whole } }

    /// Ollama gives several items the same index.
    mutating func finish(_ item: JSONValue, at index: Int64) {
        done[index]?.removeAll { $0["type"] == item["type"] && (!Self.isCall(item) || Self.isSame($0, item)) }
        done[index, default: []].append(Self.isCall(item) ? withDeltas(item, at: index) : item)
        if Self.isCall(item) { (begun[index], arguments[index]) = (nil, nil) }
    }

    /// - Parameter output: The items in the last event.
    /// - Returns: nil if the stream had no items, not even an empty list.
    func completed(by output: [JSONValue]?) -> [JSONValue]? {
        if isEmpty { return output }
        let output: [JSONValue] = output ?? []
        let known: [String?: [JSONValue]] = Dictionary(grouping: output, by: Self.id)
        var items: [JSONValue] = done.sorted { $0.key < $1.key }.flatMap(\.value).map { item in
            Self.filled(item, from: Self.id(item).flatMap { known[$0]?.first { $0["type"] == item["type"] } })
        }
        let types: Set<JSONValue?> = Set(items.map { $0["type"] })
        let missing: [JSONValue] = output.filter { !types.contains($0["type"]) }
        let first: Int = missing.prefix { $0["type"] == "reasoning" }.count
        items = missing[..<first] + items + missing[first...]
        items += Self.surplus(of: output, count: output.count(where: Self.isCall), over: items)
        let open: [JSONValue] = begun.sorted { $0.key < $1.key }.map { withDeltas($0.value, at: $0.key) }
        return items + Self.surplus(of: open, count: begunCount, over: items)
    }

    /// The calls in `items` that `known` lacks, up to `count` calls in all. Ids alone would double a call: gateways
    /// make new ones for the last event, and vLLM ends a call with another id and index than it began with.
    private static func surplus(of items: [JSONValue], count: Int, over known: [JSONValue]) -> [JSONValue] {
        let calls: [JSONValue] = known.filter(isCall)
        let ids: Set<String?> = Set(calls.compactMap(id))
        return items.filter { isCall($0) && !ids.contains(id($0)) }.suffix(max(0, count - calls.count))
    }

    private func withDeltas(_ call: JSONValue, at index: Int64) -> JSONValue {
        Self.filled(call, from: arguments[index].map { ["arguments": .string($0)] })
    }

    private static func isCall(_ item: JSONValue) -> Bool { item["type"] == "function_call" }

    private static func id(_ item: JSONValue) -> String? {
        ["call_id", "id"].compactMap { item[$0]?.string }.first { !$0.isEmpty }
    }

    private static func isSame(_ call: JSONValue, _ other: JSONValue) -> Bool {
        id(call) == nil ? call == other : id(call) == id(other)
    }

    private static func filled(_ item: JSONValue, from other: JSONValue?) -> JSONValue {
        let gaps: [JSONValue] = [.null, "", []]
        return item.adding((other?.object ?? [:]).filter { gaps.contains(item[$0.key] ?? .null) })
    }
}
