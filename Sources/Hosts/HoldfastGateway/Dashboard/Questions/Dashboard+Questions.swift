import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import Hummingbird

/// What needs me? The calls that agents may not make without a person.
extension Dashboard {
    private static let questionsOnPage: Int = 20

    var questionEndpoints: [Endpoint] {
        [
            page("/", "The open questions.", parameters: GatewayServices.approvalParameters, questions).applyingLimits,
            page(
                "/approvals/{approval}", "A question, and what was decided.",
                parameters: [.init(name: "asked", schema: .string(length: 1...40))], question),
            Endpoint(
                .post, "/approvals/{approval}", .approve, group: nil, "Answers a question.", body: .bytes, answers: []
            ) { call in
                let form: Form = try Form(call)
                // A page that was not updated shows the last question about a call, and not a later one.
                _ = try await services.decide(
                    call["approval"], asked: form["asked"].isEmpty ? nil : form["asked"],
                    try form.verdict, by: call.caller)
                // Not back to the list: there the next question would be under the pointer.
                return Response(local: QuestionCard.address(call["approval"], asked: form["asked"]))
            },
            parkedEndpoint, promptEndpoint, dismissalEndpoint, questionGroupEndpoint,
        ]
    }

    /// The page has the same parts with and without questions, so that answered cards stay where they are.
    @Sendable private func questions(_ call: Call) async throws -> Page {
        let page: ApprovalPage = try await services.approvals(call, limit: Self.questionsOnPage)
        let query: PageQuery = PageQuery(call, without: "after")
        let isOverview = call.caller.reach.isEverything && query.isEmpty
        let parked = isOverview ? try await services.runs.parked() : []
        let unfinished = isOverview ? try await services.runs.effects.unfinishedCounts().values.reduce(0, +) : 0
        var groups: [[OpenApproval]] = []
        if page.count > 1, call.caller.reach.isEverything, call.caller.scopes.contains(.approve) {
            groups = try await services.approvals(call, limit: Self.mostGroupedQuestions).open.groups
        }
        let parkedCount = parked.map(\.count).reduce(0, +)
        var calm =
            parked.isEmpty ? "No question waits" : "\(parkedCount.of("run")) \(parkedCount == 1 ? "is" : "are") parked"
        if unfinished > 0 { calm = "\(unfinished.of("run")) \(unfinished == 1 ? "has" : "have") unfinished work" }
        let headline: String =
            page.count > 0
            ? "\(page.count.of("call")) \(page.count == 1 ? "waits" : "wait") for your decision"
            : query.isEmpty ? calm : "No question matches"
        let runs: PageQuery = PageQuery(query.values.filter { ["q", "agent"].contains($0.key) })
        var result = Page(
            .questions, unfinished > 0 ? .bad : page.count + parkedCount > 0 ? .wait : .good, headline, refresh: 2,
            """
            <p class="lead">When an agent may not go on without you, its question appears here.
            <a href="\(runs.address("/runs"))">See the runs\(.when(!runs.isEmpty, " that match"))</a></p>
            <form class="search" id="search" method="get" action="/" role="search">
            \(query.field("q", "Run, label or person", hint: "order=4711", isWide: true))
            \(query.field("agent", "Agent"))\(query.field("tool", "Tool"))<button>Find</button></form>
            \(questionGroups(groups))\(try await cards(page.open, call.caller))
            \(query.pages("/", cursor: "after", isFirst: call.text("after") == nil, next: page.next))
            \(try await unfinishedRuns(count: unfinished, call.caller))
            \(try await parkedGroups(parked, call.caller))
            """)
        if isOverview { result.unfinished = unfinished }
        return result
    }

    @Sendable private func question(_ call: Call) async throws -> Page {
        let id: String = call["approval"]
        let time: WallTime? = try call.text("asked").map(GatewayServices.time)
        let run: String = GatewayServices.run(ofApproval: id)
        let entries: [RunEntry] = try await services.runs.entries(of: run)
        let asked: RunApproval? = entries.compactMap { RunApproval($0, of: run) }
            .last { time == nil ? $0.id == id : $0.asked == time && [$0.id, $0.call].contains(id) }
        guard let asked, let open = try await services.runs.describe([asked]).first else {
            throw Refusal(.notFound, "not-found", "the run has no such question")
        }
        let card: QuestionCard = try await card(open, entries, call.caller)
        return Page(
            .questions, card.outcome == nil ? .wait : .good,
            card.outcome == nil ? "This call waits for a decision" : "This question is closed",
            refresh: card.outcome == nil || card.approved == .pending ? 2 : 0,
            "<p class=\"lead\"><a href=\"/\">All open questions</a></p><div id=\"cards\">\(card.markup)</div>")
    }

    /// The questions with what a person needs to answer them.
    func cards(_ questions: [OpenApproval], _ caller: Caller) async throws -> Markup {
        var journals: [String: [RunEntry]] = [:]
        for run in Set(questions.map(\.approval.run)) {
            // The run may have been deleted since.
            journals[run] = try? await services.runs.entries(of: run)
        }
        var cards: [Markup] = []
        for open in questions { cards.append(try await card(open, journals[open.approval.run] ?? [], caller).markup) }
        return "<div id=\"cards\">\(Markup(cards))</div>"
    }

    private func card(_ open: OpenApproval, _ entries: [RunEntry], _ caller: Caller) async throws -> QuestionCard {
        let approval: RunApproval = open.approval
        let later: ArraySlice<RunEntry> = entries.drop { RunApproval($0, of: approval.run) != approval }.dropFirst()
        let outcome: QuestionOutcome? = QuestionOutcome(of: approval.place, in: later)
        var blocked: [String] = []
        if outcome == nil, case .unknownOutcome = approval.question.reason {
            blocked = try await services.reachable(services.runs.runs(blockedBy: approval.run), for: caller)
        }
        return QuestionCard(
            open: open, reasons: RunTalk(entries, before: approval.place).last(6), outcome: outcome,
            approved: ApprovedCall(at: approval.place, in: later.map(caller.reach.shown)), blockedRuns: blocked,
            caller: caller)
    }
}
