/// The result of the run that carries out an ``UndoPlan``.
package struct UndoReport: Sendable {
    package struct Omission: Sendable {
        package let id: String
        package let tool: String
        package let reason: String
        /// Whether something went wrong. Otherwise the effect was left as it was on purpose.
        package let isFailure: Bool
    }

    /// The ids of effects.
    package var undone: [String] = []
    package private(set) var omitted: [Omission] = []

    package var failures: Int { omitted.count(where: \.isFailure) }
    package var summary: String { "\(undone.count) undone, \(omitted.count - failures) skipped, \(failures) failed" }

    package init() {}

    /// Nil unless the run has completed.
    package init?(_ end: RunEnd?) {
        guard end?.status == .completed, let json = try? JSONValue(text: end?.text ?? "") else { return nil }
        undone = json.texts("undone")
        omitted = (json["skipped"]?.array ?? []).map {
            Omission(
                id: $0["id"]?.string ?? "", tool: $0["tool"]?.string ?? "", reason: $0["reason"]?.string ?? "",
                isFailure: $0["failed"] == true)
        }
    }

    package mutating func omit(_ order: UndoOrder, because reason: String, isFailure: Bool) {
        omitted.append(Omission(id: order.effect, tool: order.tool, reason: reason, isFailure: isFailure))
    }

    /// Released programs look for failures among the `skipped` effects.
    package var json: JSONValue {
        let skipped: [JSONValue] = omitted.map {
            var members: [String: JSONValue] = ["id": .string($0.id), "tool": .string($0.tool)]
            members["reason"] = .string($0.reason)
            if $0.isFailure { members["failed"] = true }
            return .object(members)
        }
        return ["undone": .texts(undone), "skipped": .array(skipped)]
    }
}
