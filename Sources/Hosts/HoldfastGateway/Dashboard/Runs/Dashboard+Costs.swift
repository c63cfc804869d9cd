import HoldfastAgents
import HoldfastRuntime

/// The page of the agents' costs.
extension Dashboard {
    private static let shownDays: Int = 31

    var costEndpoint: Endpoint {
        page("/costs", "The tokens and the cost of each agent and day.") { _ in
            let today: Int = Int(services.runtime.wallTime.seconds / 86_400)
            let days: [Int] = (0..<Self.shownDays).map { today - $0 }
            let usage: [[String: AgentUsage]] = try await services.runs.usage(on: days)
            let rows: Markup = Markup(zip(days, usage)) { day, agents in
                Markup(agents.sorted { $0.key < $1.key }.prefix(100)) { Self.row(day, $0, $1) }
            }
            let costs: [Double] = usage.map { $0.values.reduce(0) { $0 + $1.cost } }
            let columns: [Markup.Column] = [
                .text("Day"), .text("Agent"), .number("Runs ended"), .number("Failed"), .number("Tokens read"),
                .number("Tokens written"), .number("Cost"),
            ]
            return Page(
                .costs, .none, "The agents have cost \(costs[0].money) today", refresh: 10,
                """
                <p class="lead">Costs are in the currency of each agent's <code>price</code>, and days are in UTC.</p>
                \(.facts([
                    ("Yesterday", "\(costs[1].money)"), ("7 days", "\(costs.prefix(7).reduce(0, +).money)"),
                    ("\(Self.shownDays) days", "\(costs.reduce(0, +).money)"),
                ]))
                <h2>By day and agent</h2>
                \(usage.allSatisfy(\.isEmpty) ? .empty("No agent has run in these days.") : .table(columns, rows))
                """)
        }
    }

    private static func row(_ day: Int, _ agent: String, _ usage: AgentUsage) -> Markup {
        func text(_ day: Int) -> String { String(WallTime(microseconds: Int64(day) * 86_400_000_000).exact.prefix(10)) }
        let runs: PageQuery = PageQuery([
            "agent": agent, "since": "\(text(day))T00:00", "until": "\(text(day + 1))T00:00",
        ])
        return """
            <tr id="cost-\(day)-\(agent)"><th scope="row">\(.unbroken("\(text(day))"))</th>
            \(.cell("Agent", "<a href=\"\(runs.address("/runs"))\">\(agent)</a>"))
            \(.cell("Runs ended", usage.ended.values.reduce(0, +)))\(.cell("Failed", usage.ended[.failed] ?? 0))
            \(.cell("Tokens read", usage.tokens.input))\(.cell("Tokens written", usage.tokens.output))
            \(.cell("Cost", cost: usage.cost))</tr>
            """
    }
}
