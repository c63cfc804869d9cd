/// Finds the kept steps of a fork whose arguments or keys had the id of the run that made them.
package struct CopyNames: Sendable {
    private let run: String
    private let originals: [String]

    package init(_ run: String, _ request: RunRequest?) {
        self.run = run
        originals = request?.originals ?? []
    }

    /// The step as each original would have asked for it. Empty if it does not mention this run.
    func earlierForms(of step: ToolCall) -> [ToolCall] {
        originals.compactMap { original in
            var earlier: ToolCall = step
            earlier.id = step.id.replacing(run, with: original)
            earlier.arguments = step.arguments.replacing(Self.escaped(run), with: Self.escaped(original))
            return earlier == step ? nil : earlier
        }
    }

    private static func escaped(_ id: String) -> Substring { JSONValue.string(id).text.dropFirst().dropLast() }
}
