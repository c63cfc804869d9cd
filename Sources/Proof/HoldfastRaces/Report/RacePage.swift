import HoldfastChaos

/// The parts that the page of one search and the page of a whole suite share.
enum RacePage {
    static let style: String = """

        main{overflow-wrap:anywhere}.callers{display:flex;font-weight:600}.callers span{width:50%;color:var(--c0)}
        .callers span+span{color:var(--c3)}.steps{list-style:none;padding:0;font:.85rem/1.5 ui-monospace,monospace}
        .steps li{width:50%;margin:3px 0;padding:.3rem .7rem;background:var(--card);border-left:3px solid var(--c0)}
        .steps .b{margin-left:auto;border-color:var(--c3)}.steps small{display:block;color:var(--soft)}
        @media (max-width:640px){.steps li{width:85%}.callers span+span{text-align:right}}
        """

    static func story(_ lines: [RaceFinding.Line]) -> String {
        let steps: [String] = lines.map { line in
            let answer: String = line.answer.map { " <b>→ \(HTML.escape($0))</b>" } ?? ""
            let source: String = line.source.map { "<small>\(HTML.escape($0))</small>" } ?? ""
            return "<li class=\"\(line.caller)\">\(HTML.escape(line.text))\(answer)\(source)</li>"
        }
        return """
            <p class="callers"><span>Caller A</span><span>Caller B</span></p><ol class="steps">\(steps.joined())</ol>
            """
    }
}
