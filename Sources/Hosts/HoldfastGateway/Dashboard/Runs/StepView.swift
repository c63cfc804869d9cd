import HoldfastRuntime

/// How the steps of a run look: each with its time, its place in the run's time, and its texts inside.
struct StepView: Sendable {
    let run: String
    let start: WallTime
    let end: WallTime

    var span: Duration { .microseconds(max(1, end.microseconds - start.microseconds)) }

    /// A link to an entry of the journal, which has the whole text.
    func link(_ entry: Int) -> Markup { "<a href=\"/runs/\(run.pathPart)/entries/\(entry)\">Show all</a>" }

    func markup(_ step: RunStep) -> Markup {
        let took = (step.ended ?? end).duration(since: step.began)
        let offset = step.began.duration(since: start)
        let notes = Markup(step.notes) { " <span class=\"note\">\(.cut($0, to: 200))</span>" }
        let subject: Markup = step.subject.isEmpty ? "" : "<b>\(.cut(step.subject, to: 100))</b> "
        let result: Markup = step.result.map { " <span class=\"result\">\(.cut($0, to: 200))</span>" } ?? ""
        let line: Markup = """
            <span class="at">\(offset.short)</span><span class="kind">\(step.kind.rawValue)</span>
            <span class="what\(step.tone == .bad ? " bad" : "")\(step.kind.isSpeech ? " speech" : "")">\(subject)\
            \(.cut(step.detail, to: 200))\(result)\(notes)</span>
            \(bar(step))<span class="took">\(took == .zero ? "" : took.short)</span>
            """
        guard !step.texts.isEmpty else { return "<li id=\"step-\(step.entry)\"><div class=\"line\">\(line)</div></li>" }
        let texts = Markup(step.texts) { text in
            "<h3>\(text.name)</h3><pre tabindex=\"0\">\(.cut(text.text, rest: link(text.entry)))</pre>"
        }
        let origin: Markup = step.failure.map(Markup.origin) ?? ""
        return """
            <li id="step-\(step.entry)"><details><summary>\(line)</summary>
            <div class="inside">\(texts)\(origin)</div></details>\(step.notice?.markup ?? "")</li>
            """
    }

    /// When the step happened, in thousandths of the run's time.
    private func bar(_ step: RunStep) -> Markup {
        let whole = Double(end.microseconds - start.microseconds)
        func place(_ time: WallTime) -> Int {
            whole > 0 ? min(1000, max(0, Int(Double(time.microseconds - start.microseconds) / whole * 1000))) : 0
        }
        let left = min(994, place(step.began))
        return """
            <svg class="bar \(step.tone.rawValue)" viewBox="0 0 1000 8" preserveAspectRatio="none" aria-hidden="true">\
            <rect x="\(left)" width="\(max(6, place(step.ended ?? end) - left))" height="8"></rect></svg>
            """
    }
}
