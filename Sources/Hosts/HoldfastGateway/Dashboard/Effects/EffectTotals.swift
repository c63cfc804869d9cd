import HoldfastAgents
import HoldfastRuntime

/// The number of each tool's calls, with their sums and their course over time.
struct EffectTotals: Sendable {
    private static let bars: Int = 30
    private static let mostTools: Int = 20

    let page: EffectPage
    /// They say which arguments are amounts.
    let caps: [EffectCap]
    let now: WallTime

    var markup: Markup {
        guard let start = page.effects.map(\.time).min() else { return "" }
        let tools = Dictionary(grouping: page.effects, by: \.tool).sorted {
            ($1.value.count, $0.key) < ($0.value.count, $1.key)
        }
        let rows = Markup(tools.prefix(Self.mostTools)) { tool, effects in
            """
            <tr><th scope="row">\(tool)</th>\(.cell("Calls", "\(effects.count.grouped)"))
            \(.cell("Undone", "\(effects.count { $0.state == .undone }.grouped)"))
            \(.cell("Sum", "\(sums(of: effects))"))
            \(.cell("Over time", chart(of: effects, since: start)))</tr>
            """
        }
        return """
            <div class="confirm" id="totals">
            \(.table([.text("Tool"), .text("Calls"), .text("Undone"), .text("Sum"), .text("Over time")], rows))
            <p class="quiet">
            This counts \(page.next == nil ? "" : "only the newest ")\(page.effects.count.of("effect")),
            from \(.date(start)) until now. A sum leaves out what is undone.</p></div>
            """
    }

    private func sums(of effects: [RecordedEffect]) -> String {
        var sums: [String: Double] = [:]
        for var cap in caps {
            guard let argument = cap.summed, sums[argument] == nil else { continue }
            cap.each = nil
            let matching = effects.filter(EffectScope(tool: cap.scope.tool).matches)
            guard !matching.isEmpty else { continue }
            sums[argument] = matching.filter { $0.state != .undone }.compactMap(cap.amount).reduce(0, +)
        }
        let words = sums.sorted { $0.key < $1.key }.map { "\((($1 * 1e6).rounded() / 1e6).plain) of \($0)" }
        return words.isEmpty ? "–" : words.joined(separator: ", ")
    }

    private func chart(of effects: [RecordedEffect], since start: WallTime) -> Markup {
        let span = max(1, now.seconds - start.seconds)
        var counts = [Int](repeating: 0, count: Self.bars)
        for effect in effects {
            counts[min(Self.bars - 1, Int((effect.time.seconds - start.seconds) / span * Double(Self.bars)))] += 1
        }
        let most = counts.max() ?? 1
        let bars = Markup(counts.indices.filter { counts[$0] > 0 }) { index in
            let height = max(2, 24 * counts[index] / most)
            return "<rect x=\"\(index * 5)\" y=\"\(24 - height)\" width=\"4\" height=\"\(height)\"/>"
        }
        return """
            <svg class="chart" viewBox="0 0 150 24" role="img" aria-label="The highest bar has \(most.of("call"))">
            \(bars)</svg>
            """
    }
}
