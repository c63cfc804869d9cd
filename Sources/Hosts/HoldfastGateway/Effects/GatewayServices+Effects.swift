import HTTPTypes
import HoldfastAgents
import Hummingbird

/// The routes of switches, caps, and the list of effects with its undo. They are about everything, so a token with
/// limits cannot use them.
extension GatewayServices {
    var effectEndpoints: [Endpoint] {
        let reading: [Endpoint] = [
            Endpoint(
                .get, "/v1/effects", .read, group: "effects", name: "list_effects",
                "Lists effects. The runs that have changed last come first.",
                parameters: EffectFilter.parameters + [.init(name: "limit", schema: .integer(1...1000, default: 50))],
                answers: [.json(EffectSchemas.page, "The effects.")]
            ) { call in
                let filter = try EffectFilter(reading: call.text)
                let limit: Int = call.integer("limit") ?? 50
                return Response(
                    json: try await runs.effects.list(filter, before: call.text("before"), limit: limit).json)
            },
            Endpoint(
                .get, "/v1/controls", .read, group: "effects", name: "get_controls", "Shows the switches and the caps.",
                answers: [.json(EffectSchemas.status, "The switches and the caps.")]
            ) { _ in Response(json: try await runs.effects.status().json) },
        ]
        return reading + (controlEndpoints + undoEndpoints).map(\.controllingEffects)
    }

    private var controlEndpoints: [Endpoint] {
        let change = Endpoint.Answer.json(EffectSchemas.change, "It holds from now on.")
        return [
            Endpoint(
                .post, "/v1/switches", .read, group: "effects", name: "set_switch",
                "Sets the switch of a scope. Without a tool, an agent and a context, the scope is everything. The "
                    + "token needs the scope `effects` too.",
                body: .json(EffectSchemas.switchBody), answers: [change]
            ) { call in
                Response(
                    json: try await setSwitch(try EffectScope(call.body), by: call.caller) { call.body[$0]?.string }
                        .json)
            },
            Endpoint(
                .put, "/v1/caps/{cap}", .read, group: "effects", name: "put_cap",
                "Sets a cap. The token needs the scope `effects` too.", body: .json(EffectSchemas.capBody),
                answers: [change]
            ) { call in
                let members: [String: JSONValue] = (call.body.object ?? [:]).merging(["name": .string(call["cap"])]) {
                    $1
                }
                let cap = try EffectCap(.object(members))
                return Response(json: try await runs.effects.set(cap, by: call.caller.name, isOperator: true).json)
            },
            Endpoint(
                .delete, "/v1/caps/{cap}", .read, group: "effects", name: "delete_cap",
                "Removes a cap. The token needs the scope `effects` too.",
                answers: [.init(status: .noContent, description: "The cap is gone.")]
            ) { call in
                guard try await runs.effects.removeCap(call["cap"], by: call.caller.name) else {
                    throw Refusal(.notFound, "not-found", "there is no cap \(call["cap"].prefix(200))")
                }
                return Response(status: .noContent)
            },
        ]
    }

    private var undoEndpoints: [Endpoint] {
        [
            Endpoint(
                .post, "/v1/undo-plans", .read, group: "effects", name: "plan_undo",
                "Says how the selected effects would be undone, and changes nothing. The token needs the scope "
                    + "`effects` too.",
                body: .json(EffectSchemas.selection), answers: [.json(EffectSchemas.plan, "The dry run.")]
            ) { call in Response(json: try await planUndo(call.body).json) },
            Endpoint(
                .post, "/v1/undo-plans/{plan}", .read, group: "effects", name: "undo_effects",
                "Starts the run that carries out a plan, if the same selection still gives it. The token needs the "
                    + "scope `effects` too.",
                body: .json(EffectSchemas.selection),
                answers: [.json(EffectSchemas.started, "The run has started.", status: .accepted)]
            ) { call in
                let run: String = try await runs.effects.undo(confirmed: call["plan"], by: call.caller.name) {
                    try await planUndo(call.body)
                }
                var response = Response(json: ["run": .string(run)])
                response.status = .accepted
                return response
            },
        ]
    }

    /// - Parameter member: Reads `setting` and `reason`.
    func setSwitch(_ scope: EffectScope, by caller: Caller, member: (String) -> String?) async throws -> ControlChange {
        guard let setting = member("setting").flatMap(EffectSwitch.Setting.init(rawValue:)) else {
            throw Refusal(.badRequest, "invalid", "setting: must be allow, ask, hold or refuse")
        }
        return try await runs.effects.set(setting, for: scope, reason: member("reason") ?? "", by: caller.name)
    }

    private func planUndo(_ body: JSONValue) async throws -> UndoPlan {
        var filter = try EffectFilter { ["since", "until"].contains($0) ? body[$0]?.string : nil }
        filter.scope = try EffectScope(body)
        return try await planUndo(ids: body["effects"].map { _ in body.texts("effects") }, or: filter)
    }

    func planUndo(ids: [String]?, or filter: EffectFilter) async throws -> UndoPlan {
        if let ids { return try await runs.effects.planUndo(of: ids) }
        guard filter != EffectFilter() else {
            throw Refusal(.badRequest, "invalid", "select the effects by their ids, or by a tool, an agent or a time")
        }
        return try await runs.effects.planUndo(of: filter)
    }
}

/// A filter in a query or in a form.
extension EffectFilter {
    static let parameters: [Endpoint.Parameter] = [
        .init(name: "tool", schema: .string(length: 1...200)), .init(name: "agent", schema: .string(length: 1...200)),
        .init(name: "context", schema: .string(length: 1...300, description: "NAME=VALUE, such as customer=ann.")),
        .init(name: "since", schema: .string(length: 1...40, description: "A day or a time (RFC 3339).")),
        .init(name: "until", schema: .string(length: 1...40, description: "Before this day or time.")),
        .init(name: "before", schema: .string(length: 1...300, description: "`next` of the previous page.")),
    ]

    /// - Parameter member: Reads a member. An empty one counts as missing, because forms send all their fields.
    init(reading member: (String) -> String?) throws {
        func given(_ name: String) -> String? { member(name).flatMap { $0.isEmpty ? nil : $0 } }
        let span = try RunFilter { ["since", "until"].contains($0) ? member($0) : nil }
        var scope = EffectScope(tool: given("tool"), agent: given("agent"))
        if let pair = given("context")?.split(separator: "=", maxSplits: 1) {
            guard pair.count == 2 else { throw Refusal(.badRequest, "invalid", "context: write it as NAME=VALUE") }
            scope.context = [String(pair[0]): String(pair[1])]
        }
        self.init(scope, since: span.since, until: span.until)
    }
}
