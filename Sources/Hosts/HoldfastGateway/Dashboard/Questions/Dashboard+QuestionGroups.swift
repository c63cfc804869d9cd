import HTTPTypes
import HoldfastAgents
import HoldfastResources
import HoldfastValues

/// Lets an operator answer all questions that one cause has raised, such as an outage or a bug.
extension Dashboard {
    /// The page looks for groups among so many of the oldest questions.
    static let mostGroupedQuestions = 200

    /// The form names each question with its time, so it answers none that the operator has not seen counted.
    var questionGroupEndpoint: Endpoint {
        form("/approval-groups", .approve, "Gives several questions the same answer.", back: "/") { call, form in
            try call.caller.requireAllRuns()
            let verdict: RunDecision.Verdict =
                switch form["decision"] {
                case "approve": .approve(arguments: JSONValue?.none)
                case "deny": .deny(reason: form["reason"])
                default: throw Refusal(.badRequest, "invalid", "a group is approved or denied")
                }
            var refusals: [RunError] = []
            for name in form.names.filter({ $0.hasPrefix("question:") }).prefix(Self.mostGroupedQuestions) {
                do {
                    _ = try await services.decide(
                        name.dropFirst(9).percentDecoded ?? "", asked: form[name], verdict, by: call.caller)
                } catch let error as RunError {
                    if case .store = error { throw error }
                    refusals.append(error)
                }
            }
            guard let first = refusals.first else { return }
            throw Refusal(.conflict, "wrong-state", "all but \(refusals.count) are answered: \(first)")
        }
    }

    func questionGroups(_ groups: [[OpenApproval]]) -> Markup {
        let heading = Markup.when(!groups.isEmpty, "<h2>Questions with one cause</h2>")
        return "<div id=\"alike\">\(heading)\(Markup(groups, Self.section))</div>"
    }

    private static func section(of group: [OpenApproval]) -> Markup {
        let question = group[0].approval.question
        var cause = question.note ?? ""
        var verbs = (approve: "Approve", deny: "Deny")
        if case .unknownOutcome(let message) = question.reason {
            cause = "Each call has begun, and may have taken effect: \(FailureText(message).summary)"
            verbs = ("Repeat", "Do not repeat")
        }
        let fields = group.map { ("question:\($0.approval.id.pathPart)", RQTime.format($0.approval.asked)) }
        let calls = Markup(group) {
            """
            <li><code>\(.cut($0.approval.question.arguments.text, to: 200))</code>
            <a href="/runs/\($0.approval.run.pathPart)">\($0.approval.run)</a></li>
            """
        }
        let count = group.count.of("call")
        return """
            <section class="group"><div class="row"><span class="number wait">\(group.count.grouped)</span>
            <div class="grow"><h3 class="reason"><span>\(group[0].run.info.agent)</span>: \(question.tool)</h3>
            <p>\(.cut(cause, to: 400))</p><details><summary>Show the calls</summary><ul>\(calls)</ul></details></div>
            \(.button("/approval-groups", "\(verbs.approve) \(count)", fields + [("decision", "approve")]))
            \(.button("/approval-groups", "\(verbs.deny) \(count)", fields + [("decision", "deny")]))</div></section>
            """
    }
}
