import HoldfastLocks
import HoldfastValues

/// Are the locks healthy?
extension Dashboard {
    var lockEndpoints: [Endpoint] {
        [page("/locks", "The lock nodes, the held locks and who waits.", locks), revocationEndpoint]
    }

    @Sendable private func locks(_ call: Call) async throws -> Page {
        guard let report = try await health.read() else {
            return Page(
                .locks, .none, "This gateway has no lock nodes",
                "<p class=\"lead\">Start it with --nodes to see them here.</p>")
        }
        let mayRevoke = call.caller.scopes.contains(.operate)
        guard let diagnosis = report.diagnosis else { return storeLocks(report.held, mayRevoke: mayRevoke) }
        let findings = diagnosis.findings.filter { $0.severity > .ok }.sorted { $1.severity < $0.severity }
        let (tone, headline) = Self.verdict(diagnosis)
        let passed = diagnosis.findings.filter { $0.severity == .ok }
        return Page(
            .locks, tone, headline, refresh: 3,
            """
            <p class="lead">A lock needs \(diagnosis.majority) of \(diagnosis.nodes.count.of("node")).</p>
            <ul class="nodes">\(Markup(diagnosis.nodes, Self.node))</ul>
            \(.when(!findings.isEmpty, "<h2>Findings</h2>\(Markup(findings) { Self.finding($0, diagnosis) })"))
            <h2>Held locks</h2>
            \(Self.table(report.held, mayRevoke: mayRevoke))
            \(.when(!report.held.waiters.isEmpty, "<h2>Waiting</h2>\(Self.table(report.held.waiters))"))
            <h2>Checks</h2>
            <details><summary>\(passed.count.of("check")) passed</summary>
            <ul>\(Markup(passed) { "<li>\(Self.place($0, diagnosis)): \($0.what)</li>" })</ul></details>
            """)
    }

    private func storeLocks(_ held: HeldLocks, mayRevoke: Bool) -> Page {
        let obstacle: String? = services.locks?.obstacle
        let lead: String = obstacle ?? "It is its own lock node. 'holdfast cluster doctor' says what that promises."
        return Page(
            .locks, obstacle == nil ? .good : .bad, obstacle == nil ? "The store holds the locks" : "Locks do not work",
            refresh: 3,
            """
            <p class="lead">\(lead)</p>
            <h2>Held locks</h2>
            \(Self.table(held, mayRevoke: mayRevoke))
            \(.when(!held.waiters.isEmpty, "<h2>Waiting</h2>\(Self.table(held.waiters))"))
            """)
    }

    /// A majority is enough: one bad node needs repair, but locks work without it.
    private static func verdict(_ diagnosis: Diagnosis) -> (Tone, String) {
        let voting = "\(diagnosis.voting) of \(diagnosis.nodes.count.of("node")) vote"
        if diagnosis.voting < diagnosis.majority { return (.bad, "Locks do not work: only \(voting)") }
        if diagnosis.findings.contains(where: { $0.node == nil && $0.severity == .error }) {
            return (.bad, "Locks may not be safe: see the findings")
        }
        return diagnosis.severity == .ok ? (.good, "The locks are healthy") : (.wait, "Locks work, and \(voting)")
    }

    private static func node(_ node: Diagnosis.Node) -> Markup {
        let (tone, word): (Tone, String) =
            node.votes ? (.good, "votes") : node.failure == nil ? (.wait, "does not vote") : (.bad, "down")
        let detail =
            node.failure ?? node.standing
            ?? [node.roundTrip.map { "answers in \($0.short)" }, node.locks.of("lock")].compactMap { $0 }
            .joined(separator: ", ")
        return """
            <li class="\(tone.rawValue)" id="node-\(node.index)"><b>\(NodeName.of(node.index))</b>
            <div>\(node.server)</div>\(tone.mark(word))
            <div class="quiet">\(.cut(detail, to: 200))</div></li>
            """
    }

    private static func place(_ finding: Diagnosis.Finding, _ diagnosis: Diagnosis) -> String {
        finding.node.map { "\(NodeName.of($0)) (\(diagnosis.nodes[$0].server))" } ?? "all nodes"
    }

    private static func finding(_ finding: Diagnosis.Finding, _ diagnosis: Diagnosis) -> Markup {
        """
        <section class="group"><h3 class="reason">\(finding.severity.tone.mark(place(finding, diagnosis)))
        \(finding.what)</h3><p>\(finding.why.sentence)</p>
        <p>\(finding.remedy.sentence)</p>
        \(finding.command.map { "<pre tabindex=\"0\">\($0)</pre>" as Markup } ?? "")</section>
        """
    }

    private static func table(_ waiters: [WaitingClient]) -> Markup {
        let rows = Markup(waiters.prefix(LockHealth.mostLocks)) { waiter in
            """
            <tr><th scope="row">\(.unbroken("\(waiter.name)"))</th>
            <td class="number" data-name="Place">\(waiter.position)</td>
            \(.cell("Client", "\(waiter.label ?? "")"))
            \(.cell("Mode", "\(waiter.wantsSlot ? "slot" : waiter.mode.rawValue)"))
            <td class="number" data-name="Waited">\(waiter.waited.short)</td></tr>
            """
        }
        let isCut = waiters.count > LockHealth.mostLocks
        return """
            \(.table([.text("Name"), .number("Place"), .text("Client"), .text("Mode"), .number("Waited")], rows))
            \(.when(isCut, "<p class=\"quiet\">These are the first. List all with: holdfast locks</p>"))
            """
    }

    private static func table(_ held: HeldLocks, mayRevoke: Bool) -> Markup {
        guard !held.locks.isEmpty else { return .empty("Nobody holds a lock now.") }
        let rows = Markup(held.locks) { lock in
            let action: Markup = lock.isRevoked ? Tone.wait.mark("revoked") : .when(mayRevoke, revocationButton(lock))
            return """
                <tr id="lock-\(lock.name) \(lock.fingerprint)"><th scope="row">\(.unbroken("\(lock.name)"))</th>
                \(.cell("Holder", lock.holderMarkup))
                \(.cell("Mode", "\(lock.mode.rawValue)"))
                <td class="number" data-name="Token">\(lock.token.map { "\($0)" } ?? "")</td>
                <td class="number" data-name="Time left">\(lock.remaining?.short ?? "no end")</td>
                <td class="number" data-name="Nodes">\(.when(!lock.isHeld, Tone.wait.mark("no majority")))
                \(lock.holdings.count) of \(held.nodes.count)</td>
                <td class="end">\(action)</td></tr>
                """
        }
        let columns: [Markup.Column] = [
            .text("Name"), .text("Holder"), .text("Mode"), .number("Token"), .number("Time left"), .number("Nodes"),
            .actions,
        ]
        return """
            \(.table(columns, rows))
            \(.when(!held.isComplete, "<p class=\"quiet\">These are the first. List all with: holdfast locks</p>"))
            """
    }
}
