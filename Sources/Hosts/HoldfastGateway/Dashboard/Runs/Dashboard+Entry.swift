import HTTPTypes
import HoldfastAgents
import HoldfastRuntime

/// The page of one entry of a journal, to which a text leads that was cut.
extension Dashboard {
    /// A browser needs seconds to lay out a longer text.
    private static let longestEntry: Int = 200_000

    @Sendable func entry(_ call: Call) async throws -> Page {
        let run: String = call["run"]
        guard let number = Int(call["entry"]), number > 0,
            let entry = try await services.runs.entries(of: run, after: number - 1, limit: 1).first,
            entry.number == number
        else { throw Refusal(.notFound, "not-found", "the run has no such entry") }
        let rest: Markup = "<strong>Show the rest with: holdfast agent show \(run.shellWord) --json</strong>"
        let text: String = Self.text(of: call.caller.reach.shown(entry))
        let omitted: Markup? = entry.omittedBytes.map {
            "<p class=\"quiet\">The result has \($0.of("byte")). This is its beginning.</p>"
        }
        return Page(
            .runs, .none, "Entry \(number): \(entry.event.kind)",
            """
            <p class="lead"><a href="/runs/\(run.pathPart)">The run \(run)</a>, \(entry.at.exact)</p>
            \(omitted ?? "")<pre class="whole" tabindex="0">\(.cut(text, to: Self.longestEntry, rest: rest))</pre>
            """)
    }

    private static func text(of entry: RunEntry) -> String {
        let value: JSONValue? =
            switch entry.event {
            case .ended(_, .succeeded(let result), _): FrameworkValues.toolResult(result)
            case .finished(let end): end.text.flatMap(FrameworkValues.answer)
            default: nil
            }
        return (value ?? entry.data).readable
    }
}
