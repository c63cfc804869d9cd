import HoldfastAgents
import HoldfastValues

/// What an agent wants to do and why. Below that are the answers that a person can give, or what was decided.
struct QuestionCard: Sendable {
    let open: OpenApproval
    let reasons: [RunTalk.Line]
    /// Nil while the question is open.
    let outcome: QuestionOutcome?
    let approved: ApprovedCall?
    /// The runs that wait until this call is settled, as far as the caller may see them.
    let blockedRuns: [String]
    let caller: Caller

    private static let mostBlockedRuns: Int = 10

    private var approval: RunApproval { open.approval }
    private var question: RunQuestion { approval.question }
    private var time: String { RQTime.format(approval.asked) }
    private var isRepeat: Bool { if case .unknownOutcome = question.reason { true } else { false } }
    private var isStarter: Bool {
        question.refusesStarter(isNamed: !caller.tokens.isEmpty)
            && open.run.startedBy?.lowercased() == caller.name.lowercased()
    }

    /// The page of a question, which stays after its answer.
    static func address(_ id: String, asked time: String) -> String {
        "/approvals/\(id.pathPart)" + (time.isEmpty ? "" : "?asked=\(time.pathPart)")
    }

    var markup: Markup {
        let starter: Markup = open.run.startedBy.map { ", started by <strong>\(.exact(text: $0))</strong>" } ?? ""
        return """
            <article class="sheet ask" id="ask-\(approval.id)-\(time)"
            data-href="\(Self.address(approval.id, asked: time))">
            <div>
            <h2>\(isRepeat ? "Repeat" : "Call") <code>\(question.tool)</code>?</h2>
            <p>\(question.description == question.tool ? "" : question.description ?? "")</p>
            <p class="quiet">\(open.run.info.agent) in <a href="/runs/\(approval.run.pathPart)">\(approval.run)</a>\
            \(starter)<br>
            \(.date(approval.asked))\(expiry) \(.labels(open.run.context))\(.labels(open.run.labels))</p>
            <div class="arguments">\(.exact(question.arguments))</div>
            \(question.note.map { "<p class=\"risk\">\($0.sentence)</p>" as Markup } ?? "")\(risk)\(blocked)
            </div>
            <section><h3>Why</h3><ol class="talk">\(talk)</ol></section>
            <div class="answers" tabindex="-1">\(outcome?.markup ?? answers)\(refusal)</div>
            </article>
            """
    }

    private var talk: Markup {
        Markup(reasons) { "<li><b>\($0.who)</b><span>\(.cut($0.text, to: 600))</span></li>" }
    }

    private var expiry: Markup {
        guard let expires = question.expires else { return "" }
        return ", <strong class=\"wait\">open until \(.date(expires))</strong>"
    }

    private var risk: Markup {
        switch question.reason {
        case .permission: "<p class=\"quiet\">The call begins only with \(rule).</p>"
        case .unknownOutcome(let why): Self.doubt(FailureText(why))
        }
    }

    private static func doubt(_ why: FailureText) -> Markup {
        """
        <p class="risk"><strong>The call has begun, and may have taken effect.</strong>
        \(.cut(why.summary, to: 600)). Check this before you repeat it.</p>\(.origin(of: why))
        """
    }

    private var blocked: Markup {
        guard !blockedRuns.isEmpty else { return "" }
        let links: Markup = Markup(blockedRuns.prefix(Self.mostBlockedRuns).enumerated()) { index, run in
            "\(index == 0 ? "" : ", ")<a href=\"/runs/\(run.pathPart)\">\(run)</a>"
        }
        let rest: Int = blockedRuns.count - Self.mostBlockedRuns
        return """
            <p class="notice"><strong>\(blockedRuns.count.of("run")) \(blockedRuns.count == 1 ? "waits" : "wait") \
            for this answer:</strong> \(links)\(.when(rest > 0, " and \(rest.grouped) more")).</p>
            """
    }

    private var refusal: Markup {
        guard case .refused(let conflict)? = approved else { return "" }
        return CallNotice(refusing: conflict, wasApproved: true).markup
    }

    private var rule: String {
        let people: String = question.approvers > 1 ? "the approval of \(question.approvers) people" : "an approval"
        return people + (question.excludesStarter ? ", which the run's starter cannot give" : "")
    }

    /// Separate forms, because the key Enter presses the first button of a form: in the field for a reason it must not
    /// approve.
    private var answers: Markup {
        guard caller.scopes.contains(.approve) else {
            return "<p class=\"quiet\">Your token may not answer this.</p>\(votes)"
        }
        let settle: Markup = "<button name=\"decision\" value=\"settle\">It has taken effect</button>"
        return """
            \(approve)
            <form class="row grow" id="deny-\(approval.id)" \(action)>\(asked)
            <button name="decision" value="deny">\(isRepeat ? "Do not repeat it" : "Deny")</button>
            \(.when(isRepeat && !isStarter, settle))
            <input class="grow" name="reason" maxlength="10000" aria-label="A sentence for the agent"
            placeholder="\(isRepeat ? "What happened? The agent reads this." : "Why not? The agent reads this.")">
            </form>\(votes)
            """
    }

    private var action: Markup { "method=\"post\" action=\"/approvals/\(approval.id.pathPart)\"" }
    private var asked: Markup { "<input type=\"hidden\" name=\"asked\" value=\"\(time)\">" }
    private var original: Markup {
        "<input type=\"hidden\" name=\"original\" value=\"\(.editable(json: question.arguments.text))\">"
    }

    private var approve: Markup {
        if isStarter { return "<p class=\"approval quiet\">You started this run, so you cannot approve.</p>" }
        if question.isForOperator, !caller.controlsEffects {
            return "<p class=\"approval quiet\">Only a token with the scope effects can approve this.</p>"
        }
        return """
            <form class="approval" id="approve-\(approval.id)" \(action)>\(asked)\(original)
            <button class="main" name="decision" value="approve">\(isRepeat ? "Repeat it" : "Approve")</button>
            <details><summary>Change the arguments</summary>
            <textarea class="exact" name="arguments" rows="6" aria-label="Arguments of \(question.tool)"
            spellcheck="false">\(.editable(json: question.arguments.pretty))</textarea></details>
            </form>
            """
    }

    /// The answers of those who wait for another person to agree.
    private var votes: Markup {
        Markup(open.votes) { vote in
            var agreement: Markup = ""
            if case .approve(let arguments?) = vote.verdict, caller.scopes.contains(.approve), !isStarter,
                vote.by != caller.name
            {
                agreement = """
                    <form \(action)>\(asked)\(original)
                    <input type="hidden" name="arguments" value="\(.editable(json: arguments.text))">
                    <button name="decision" value="approve">Approve with these arguments</button></form>
                    """
            }
            return "<div class=\"verdict\">\(QuestionOutcome.markup(vote, isFinal: false))\(agreement)</div>"
        }
    }
}
