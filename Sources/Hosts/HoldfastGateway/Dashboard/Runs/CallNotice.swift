import HoldfastAgents

/// Why a call was not made or had to wait, with a link to the run that caused it.
struct CallNotice: Sendable, Hashable {
    var title: String
    let reason: String
    /// Nil if the cause is no run, or is not known.
    let run: String?

    init(_ conflict: Conflict) { (title, reason, run) = ("Conflict", conflict.summary, conflict.writer) }

    init(_ blockage: Blockage) { (title, reason, run) = ("Waits", blockage.reason, blockage.run) }

    /// For a call that a conflict has ended without an effect.
    init(refusing conflict: Conflict, wasApproved: Bool) {
        self.init(conflict)
        title = wasApproved ? "Approved, but not made" : "Not made"
    }

    var markup: Markup {
        let link: Markup = run.map { " <a href=\"/runs/\($0.pathPart)\">Show that run</a>" } ?? ""
        return "<p class=\"notice\"><strong>\(title):</strong> \(.cut(reason, to: 600)).\(link)</p>"
    }
}
