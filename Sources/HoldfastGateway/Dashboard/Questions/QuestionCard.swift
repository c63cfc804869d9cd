import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime

/// What an agent wants to do, why, and the answers that a person can give.
struct QuestionCard: Sendable {
    let approval: RunApproval
    let reasons: [RunTalk.Line]
    let agent: String
    let now: WallTime
    let mayDecide: Bool

    private var question: RunQuestion { approval.question }

    private var time: String { RQTime.format(approval.asked) }

    private var isRepeat: Bool { if case .unknownOutcome = question.reason { true } else { false } }

    var markup: Markup {
        """
        <article class="sheet ask" id="ask-\(approval.id)-\(time)">
        <div>
        <h2>\(isRepeat ? "Repeat" : "Call") <code>\(question.tool)</code>?</h2>
        <p class="quiet">\(agent) in <a href="/runs/\(approval.run.inPath)">\(approval.run)</a>, asked
        \(.ago(approval.asked, now))\(expiry)</p>
        \(.values(question.arguments))
        \(risk)
        </div>
        <section><h3>Why</h3><ol class="talk">\(talk)</ol></section>
        \(mayDecide ? form : "<p class=\"quiet\">Your token may not answer this.</p>")
        </article>
        """
    }

    private var talk: Markup {
        Markup(reasons) { "<li><b>\($0.who)</b><span>\(.cut($0.text, to: 600))</span></li>" }
    }

    private var expiry: Markup {
        guard let expires = question.expires else { return "" }
        let left = Duration.microseconds(max(0, expires.microseconds - now.microseconds))
        return ", <strong class=\"wait\">denied in \(left.short)</strong> without an answer"
    }

    private var risk: Markup {
        switch question.reason {
        case .permission: "<p class=\"quiet\">Nothing has happened yet. The call begins when you approve it.</p>"
        case .unknownOutcome(let why):
            """
            <p class="risk"><strong>The call has begun, and may have taken effect.</strong> \(.cut(why, to: 600)).
            Check this before you repeat it.</p>
            """
        }
    }

    /// Two forms, because the key Enter presses the first button of a form: in the field for a reason it must not
    /// approve.
    private var form: Markup {
        let action: Markup = "method=\"post\" action=\"/approvals/\(approval.id.inPath)\""
        let asked: Markup = "<input type=\"hidden\" name=\"asked\" value=\"\(time)\">"
        return """
            <div class="answers">
            <form class="approval" \(action)>\(asked)
            <input type="hidden" name="original" value="\(.editable(json: question.arguments.text))">
            <button class="main" name="decision" value="approve">\(isRepeat ? "Repeat it" : "Approve")</button>
            <details><summary>Change the arguments</summary>
            <textarea name="arguments" rows="6" aria-label="Arguments of \(question.tool)" spellcheck="false">
            \(.editable(json: question.arguments.pretty))</textarea></details>
            </form>
            <form class="row grow" \(action)>\(asked)
            <button name="decision" value="deny">\(isRepeat ? "Do not repeat it" : "Deny")</button>
            \(.when(isRepeat, "<button name=\"decision\" value=\"settle\">It has taken effect</button>"))
            <input class="grow" name="reason" maxlength="10000" aria-label="A sentence for the agent"
            placeholder="\(isRepeat ? "What happened? The agent reads this." : "Why not? The agent reads this.")">
            </form>
            </div>
            """
    }
}
