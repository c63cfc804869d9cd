import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import Hummingbird

/// The forms that change switches and caps. A change that is wide, or that may loosen a bound, is confirmed first.
extension Dashboard {
    private enum Outcome {
        case question(String, Markup)
        /// Has the query of the page Effects that reports the change.
        case changed([String: String])
    }

    var controlEndpoints: [Endpoint] {
        [
            change("/effects/switches", "Sets a switch.", setSwitch), change("/effects/caps", "Sets a cap.", setCap),
            change("/effects/caps/{cap}/remove", "Removes a cap.", removeCap),
        ]
    }

    private func change(
        _ path: String, _ summary: String, _ act: @escaping @Sendable (Call, Form) async throws -> Outcome
    ) -> Endpoint {
        Endpoint(.post, path, .read, group: nil, summary, body: .bytes, answers: []) { call in
            let form = try Form(call)
            switch try await act(call, form) {
            case .changed(let query): return Response(local: PageQuery(query).address("/effects"))
            case .question(let headline, let details):
                var page = Page(.effects, .wait, headline, form.confirmation(details, back: "/effects"))
                page.caller = call.caller
                return Response(page: page.markup, under: services.base)
            }
        }
    }

    @Sendable private func setSwitch(_ call: Call, _ form: Form) async throws -> Outcome {
        let scope = try EffectScope(field: form["scope"]) ?? EffectFilter { form[$0] }.scope
        let setting = EffectSwitch.Setting(rawValue: form["setting"])
        switch form.isConfirmed ? nil : setting {
        case .allow?:
            let calls = try await services.runs.effects.released(byAllowing: scope)
            let isCut = Set(calls.map(\.run)).count == Effects.mostHeldRuns
            let count: Markup = "<h2>This releases \(isCut ? "at least " : "")\(calls.count.of("held call"))</h2>"
            return .question(
                "Allow the effects of \(scope)?", "\(count)\(.when(!calls.isEmpty, EffectsView.table(held: calls)))")
        case .refuse?:
            return .question(
                "Refuse the effects of \(scope)?",
                "<p class=\"notice\">These calls will fail, also the held ones. Workflows may undo their steps.</p>")
        case .some where scope == .everything:
            return .question("Stop the effects of everything?", "<p class=\"notice\">This reaches every run.</p>")
        default: break
        }
        _ = try await services.setSwitch(scope, by: call.caller) { form[$0] }
        return .changed(setting == .allow ? [:] : ["switched": JSONValue.object(scope.members).text])
    }

    @Sendable private func setCap(_ call: Call, _ form: Form) async throws -> Outcome {
        let cap = try form.cap
        try cap.check()
        let old = try await services.runs.effects.controls().caps.first { $0.name == cap.name }
        if !form.isConfirmed, old != nil || cap.scope == .everything {
            return .question("Set the cap \(cap.name)?", Self.comparison(old, cap))
        }
        _ = try await services.runs.effects.set(cap, by: call.caller.name, isOperator: true)
        return .changed(["capped": JSONValue.object(cap.scope.members).text])
    }

    @Sendable private func removeCap(_ call: Call, _ form: Form) async throws -> Outcome {
        let old = try await services.runs.effects.controls().caps.first { $0.name == call["cap"] }
        if !form.isConfirmed, let old { return .question("Remove the cap \(old.name)?", Self.comparison(old, nil)) }
        try await services.runs.effects.removeCap(call["cap"], by: call.caller.name)
        return .changed([:])
    }

    private static func comparison(_ old: EffectCap?, _ new: EffectCap?) -> Markup {
        func words(_ cap: EffectCap?) -> Markup { cap.map { "\($0.bound), for \($0.scope)" } ?? "no cap" }
        return .facts([("Until now", words(old)), ("From now on", words(new))])
    }
}

extension EffectScope {
    /// Reads the JSON in a form or a query. Nil if there is none.
    init?(field: String?) throws(RunError) {
        guard let field, !field.isEmpty else { return nil }
        guard let json = try? JSONValue(text: field), json.object != nil else {
            throw .invalid("a scope must be a JSON object")
        }
        try self.init(json)
    }
}

extension Form {
    fileprivate var cap: EffectCap {
        get throws {
            guard let most = Double(self["most"]) else {
                throw Refusal(.badRequest, "invalid", "most: must be a number")
            }
            var measure = EffectCap.Measure.rows
            if self["measure"] != "rows" {
                guard let window = Duration(written: self["within"]) else {
                    throw Refusal(.badRequest, "invalid", "within: must be a time such as 30min, 1h or 7d")
                }
                measure = self["sum"].isEmpty ? .calls(within: window) : .sum(of: self["sum"], within: window)
            } else if !self["sum"].isEmpty || !self["within"].isEmpty {
                throw Refusal(
                    .badRequest, "invalid", "a cap on rows holds for one transaction: clear Sum of and Within")
            }
            let each: String? = self["each"].isEmpty ? nil : self["each"]
            return EffectCap(self["name"], on: try EffectFilter { self[$0] }.scope, measure, most: most, each: each)
        }
    }
}
