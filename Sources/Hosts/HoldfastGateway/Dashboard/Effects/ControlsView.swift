import HoldfastAgents

/// The switches and the caps, with the forms that change them.
struct ControlsView: Sendable {
    let status: ControlStatus
    let mayChange: Bool

    private static let blank = PageQuery([:])

    var headline: String {
        guard let first = status.switches.first else { return "No switch stops an effect" }
        let count: Int = status.switches.count
        let set: String = count == 1 ? "A switch is set to \(first.setting.rawValue)" : "\(count) switches are set"
        return status.heldRuns == 0 ? set : "\(set), and \(status.heldRuns.of("run")) must wait"
    }

    var markup: Markup {
        """
        <section class="controls" id="switches"><h2>Switches</h2>
        \(status.switches.isEmpty ? .empty("All effects are allowed.") : switches)
        \(.when(mayChange, switchForm))
        \(.when(!status.held.isEmpty, "<h2>Held calls</h2>\(EffectsView.table(held: status.held))"))</section>
        <section class="controls" id="caps"><h2>Caps</h2>
        \(status.caps.isEmpty ? .empty("No cap bounds the effects.") : caps)\(.when(mayChange, capForm))</section>
        """
    }

    private var switches: Markup {
        let rows = Markup(status.switches) { one in
            """
            <tr><th scope="row">\(one.scope)</th>\(.cell("Switch", Tone.wait.mark(one.setting.rawValue)))
            \(.cell("Since", .date(one.time)))\(.cell("By", "\(one.by)"))\(.cell("Reason", "\(one.reason)"))
            <td class="end">\(.when(mayChange, Self.allowButton(one.scope, "Allow")))</td></tr>
            """
        }
        return .table([.text("For"), .text("Switch"), .text("Since"), .text("By"), .text("Reason"), .actions], rows)
    }

    static func allowButton(_ scope: EffectScope, _ label: String) -> Markup {
        """
        <form class="inline" method="post" action="/effects/switches">
        <input type="hidden" name="scope" value="\(.editable(json: JSONValue.object(scope.members).text))">
        <button class="small" name="setting" value="allow">\(label)</button></form>
        """
    }

    private var caps: Markup {
        let rows = Markup(status.caps) { cap in
            """
            <tr><th scope="row">\(cap.name)</th>\(.cell("For", "\(cap.scope)"))\(.cell("Bound", "\(cap.bound)"))
            \(.cell("Used", "\(status.totals[cap.name]?.plain ?? "–")"))
            <td class="end">\(.when(mayChange, .button("/effects/caps/\(cap.name.pathPart)/remove", "Remove")))</td>\
            </tr>
            """
        }
        return .table([.text("Cap"), .text("For"), .text("Bound"), .text("Used"), .actions], rows)
    }

    private var switchForm: Markup {
        """
        <form class="search" id="new-switch" method="post" action="/effects/switches">\(Self.blank.scopeFields)
        \(Self.blank.field("reason", "Reason", type: "text"))
        <div class="row"><button class="main" name="setting" value="hold">Hold</button>
        <button name="setting" value="ask">Ask</button><button name="setting" value="refuse">Refuse</button>
        </div></form>
        <p class="quiet">Empty fields select everything. Refuse lets calls fail, and a workflow may then undo its
        steps.</p>
        """
    }

    private var capForm: Markup {
        """
        <details><summary>Set a cap</summary>
        <form class="search" id="new-cap" method="post" action="/effects/caps">
        \(Self.blank.field("name", "Name", hint: "refunds", type: "text"))\(Self.blank.scopeFields)
        <label>Counts<select name="measure"><option value="calls">calls or a sum</option>
        <option value="rows">rows</option></select></label>
        \(Self.blank.field("sum", "Sum of", hint: "cents", type: "text"))
        \(Self.blank.field("most", "At most", hint: "5000", type: "text"))
        \(Self.blank.field("within", "Within", hint: "1h", type: "text"))
        \(Self.blank.field("each", "For each", hint: "context.customer", type: "text"))<button>Set</button>
        </form></details>
        """
    }
}

extension PageQuery {
    var scopeFields: Markup {
        "\(field("agent", "Agent"))\(field("tool", "Tool"))\(field("context", "Customer", hint: "customer=ann"))"
    }
}
