import HTTPTypes
import HoldfastAgents
import HoldfastRuntime

/// The parts of a run's page that only a workflow has: its published values, and the events that it waits for.
extension Dashboard {
    var eventEndpoint: Endpoint {
        form("/runs/{run}/events", .run, "Sends an event to a run.", back: "/runs") { call, form in
            let text: String = form["data"]
            let data: JSONValue
            do { data = text.allSatisfy(\.isWhitespace) ? .null : try JSONValue(text: text) } catch {
                throw Refusal(.badRequest, "invalid", "the data is \(error). Put a text into double quotes")
            }
            try await services.runs.send(
                form["name"], data, to: call["run"], key: form["key"].isEmpty ? nil : form["key"], by: call.caller.name)
        }
    }

    func publishedValues(of run: String) async throws -> Markup {
        let values: [String: JSONValue] = try await services.runs.published(by: run)
        let rows: Markup = Markup(values.sorted { $0.key < $1.key }) { name, value in
            """
            <tr><th scope="row">\(name)</th>\(.cell("Value", "<code>\(.cut(value.text, to: 600))</code>"))</tr>
            """
        }
        return .when(
            !values.isEmpty,
            "<section id=\"published\"><h2>Published</h2>\(.table([.text("Name"), .text("Value")], rows))</section>")
    }

    /// - Parameter entries: All entries of a run that has not ended.
    func awaitedEvents(of run: String, _ entries: [RunEntry], _ caller: Caller) -> Markup {
        let open: [ToolCall] = CallTable(entries).current.filter { $0.outcome == nil && !$0.isWithdrawn }.map(\.wanted)
        let waits: [(name: String, until: WallTime?)] = open.flatMap { call in
            call.awaitedEvents.map { ($0, call.waitEnd) }
        }
        let cards: Markup = Markup(waits.prefix(20).enumerated()) { number, wait in
            let limit: Markup = wait.until.map { "until \(.date($0))" } ?? "without a timeout"
            // A form that is sent twice sends one event.
            let form: Markup = """
                <form class="row" method="post" action="/runs/\(run.pathPart)/events">
                <input type="hidden" name="name" value="\(wait.name)">
                <input type="hidden" name="key" value="\(services.runtime.randomHex(bytes: 8))">
                <input class="grow" name="data" maxlength="100000" aria-label="The data of \(wait.name)"
                placeholder="Its data as JSON, or nothing"><button>Send \(wait.name)</button></form>
                """
            return """
                <div class="sheet" id="event-\(number)"><p>The event <strong>\(wait.name)</strong>, \(limit)</p>
                \(.when(caller.scopes.contains(.run), form))</div>
                """
        }
        return .when(!waits.isEmpty, "<section id=\"awaited\"><h2>It waits for</h2>\(cards)</section>")
    }
}

extension ToolCall {
    /// The end of a pause, or the timeout of a step that waits for an event.
    var waitEnd: WallTime? { (try? JSONValue(text: arguments))?["until"]?.integer.map(WallTime.init(microseconds:)) }
}
