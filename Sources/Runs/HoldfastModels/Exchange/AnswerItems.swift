/// An answer that its server gives as a list of items, with the calls among them.
///
/// Some items mean something to that server only, such as signed thoughts. It wants them back unchanged and in their
/// order, together with the results of the calls. So each call carries its own item and those before it, in
/// ``ToolCall/echo``. Then the journal keeps them, and nothing else needs to know of them.
///
/// The last call also carries the items after it. An answer without calls has its items in its own echo.
struct AnswerItems: Sendable {
    static let trailing: String = "after"

    /// The API, and the model that wrote the items. Another one could not read them.
    let api: String
    let model: String

    /// - Parameter read: The call in an item. Nil for other items.
    func calls(
        in items: [JSONValue], _ read: (JSONValue) throws(ModelError) -> ToolCall?
    ) throws(ModelError) -> [ToolCall] {
        var calls: DistinctCalls = DistinctCalls()
        var before: [JSONValue] = []
        for item in items {
            guard var call = try read(item) else {
                before.append(item)
                continue
            }
            call.echo = [api: ["model": .string(model), "before": .array(before), "item": item]]
            if try calls.add(call) { before = [] }
        }
        var all = calls.all
        if let echo = all.last?.echo, !before.isEmpty {
            all[all.count - 1].echo = echo.adding([Self.trailing: .array(before)])
        }
        return all
    }

    /// The echo of an answer without calls. Nil if its text says all.
    func echo(of items: [JSONValue]) -> JSONValue? {
        let isPlain = items.allSatisfy { item in
            let extras = [item["phase"], item["citations"], item["content"]?[0]?["annotations"]]
            return ["text", "message"].contains(item["type"]?.string)
                && extras.allSatisfy { ($0 ?? .null) == .null || $0?.array?.isEmpty == true }
        }
        return isPlain && items.count <= 1 ? .none : .some([api: .array(items)])
    }

    /// The items of an earlier answer.
    ///
    /// - Parameters:
    ///   - text: Stands for the items of an answer that had no calls, or came from elsewhere.
    ///   - write: Makes the item of a call. A person may have changed its arguments. Gets the original item if this
    ///     model wrote it.
    func items(
        _ text: JSONValue?, _ calls: [ToolCall], _ write: (ToolCall, _ original: JSONValue?) -> JSONValue
    ) -> [JSONValue] {
        var items: [JSONValue] = []
        for (place, call) in calls.enumerated() {
            let own = call.echo?[api]
            guard let own, own["model"] == .string(model) else {
                if place == 0, let text { items.append(text) }
                items.append(write(call, nil))
                continue
            }
            // The text is among the items before the first call.
            items += own["before"]?.array ?? []
            items.append(write(call, own["item"]))
            items += call.echo?[Self.trailing]?.array ?? []
        }
        if calls.isEmpty, let text { items.append(text) }
        return items
    }
}
