import HTTPTypes
import HoldfastAgents
import Hummingbird

/// The routes that find runs, and those that change many at once.
extension GatewayServices {
    private static let status: JSONSchema = .choice(RunStatus.allCases.map(\.rawValue))

    var runListEndpoints: [Endpoint] {
        let next: JSONValue = ["type": "string", "description": "Missing on the last page."]
        return [
            Endpoint(
                .get, "/v1/runs", .read, group: "runs", name: "list_runs",
                "Lists the runs that match all parameters. Those that changed last come first.",
                parameters: RunFilter.parameters + [
                    .init(name: "status", schema: Self.status),
                    .init(name: "limit", schema: .integer(1...200, default: 50)),
                    .init(name: "before", schema: .string(description: "`next` of the previous page.")),
                ],
                answers: [
                    .json(
                        .list(
                            "RunList", "runs", of: ListedRun.shape.schema,
                            others: [
                                "next": next,
                                "count": ["type": "integer", "description": "All matches, if an index tells it."],
                            ]), "The runs.")
                ]
            ) { call in
                let page: RunPage = try await list(
                    try Self.filter(call.text), for: call.caller, before: call.text("before"),
                    limit: call.integer("limit") ?? 50)
                let found = page.runs.map { ListedRun.shape.json(($0, nil, call.isBrief)) }
                return Response(members: [
                    "runs": .array(found), "next": page.next?.answer, "count": page.count?.answer,
                ])
            }.applyingLimits.showingOwnRuns,
            Endpoint(
                .get, "/v1/run-count", .read, group: "runs", name: "count_runs",
                "Counts the runs that match all parameters.",
                parameters: RunFilter.parameters + [.init(name: "status", schema: Self.status)],
                answers: [.json(.record("RunCount", ["count": .anyInteger]), "Their number.")]
            ) { call in
                guard let filter = try await narrowed(try Self.filter(call.text), for: call.caller) else {
                    return Response(json: ["count": 0])
                }
                return Response(json: ["count": .integer(Int64(try await runs.count(filter)))])
            }.applyingLimits,
            Endpoint(
                .get, "/v1/failures", .read, group: "runs", name: "list_failures",
                "Groups the failed and stopped runs by their reason. Numbers in a reason may differ.",
                answers: [
                    .json(.list("FailureList", "failures", of: RunFailure.shape.schema), "The largest come first.")
                ]
            ) { _ in Response(json: ["failures": .array(try await runs.failures().map(RunFailure.shape.json))]) },
            Endpoint(
                .post, "/v1/run-batches", .operate, group: "runs", name: "change_runs",
                "Resumes, cancels or deletes the runs in `ids`, or up to \(RunBatch.mostRuns) that match `filter`.",
                body: .json(
                    BodySchema(properties: [
                        .required("action", .choice(RunBatch.Action.allCases.map(\.rawValue))),
                        .optional("ids", .array(of: .string(length: 1...200), count: 0...RunBatch.mostRuns)),
                        .optional("filter", .object(RunFilter.properties + [.optional("status", Self.status)])),
                        .optional("before", .string(description: "`next` of the previous answer.")),
                    ])), answers: [.json(RunBatch.shape.schema, "What was done.")], handle: change
            ).applyingLimits,
        ]
    }

    private static func filter(_ member: (String) -> String?) throws -> RunFilter {
        try RunFilter(statuses: member("status").flatMap(RunStatus.init(rawValue:)).map { [$0] } ?? [], reading: member)
    }

    func list(_ filter: RunFilter, for caller: Caller, before: String?, limit: Int) async throws -> RunPage {
        guard let filter = try await narrowed(filter, for: caller) else { return .empty }
        return try await runs.find(filter, before: before, limit: limit)
    }

    @Sendable private func change(_ call: Call) async throws -> Response {
        let action: RunBatch.Action = call.body["action"]?.string.flatMap(RunBatch.Action.init(rawValue:)) ?? .continue
        switch (call.body["ids"]?.array, call.body["filter"]) {
        case (let ids?, nil):
            return Response(
                json: RunBatch.shape.json(try await change(action, ids: ids.compactMap(\.string), by: call.caller)))
        case (nil, let members?):
            let filter: RunFilter = try Self.filter { members[$0]?.string }
            guard filter != RunFilter() else {
                throw Refusal(.unprocessableContent, "invalid", "body.filter: is empty, and would match all runs")
            }
            let before: String? = call.body["before"]?.string
            let batch = try await change(action, matching: filter, before: before, by: call.caller)
            return Response(json: RunBatch.shape.json(batch))
        default: throw Refusal(.unprocessableContent, "invalid", "body: needs either ids or filter")
        }
    }

    func change(_ action: RunBatch.Action, ids: [String], by caller: Caller) async throws -> RunBatch {
        for id in ids { try await check(run: id, caller) }
        return try await runs.apply(action, to: ids, by: caller.name)
    }

    func change(
        _ action: RunBatch.Action, matching filter: RunFilter, before: String?, by caller: Caller
    ) async throws -> RunBatch {
        guard let filter = try await narrowed(filter, for: caller) else { return RunBatch() }
        return try await runs.apply(action, matching: filter, before: before, by: caller.name)
    }
}

extension RunFailure {
    fileprivate static let shape = AnswerShape<Self>(
        "Failure",
        required: [
            .init("key", \.key, "`failure` of a filter."), .init("reason", \.reason), .init("count", \.count),
            .init("last", \.last),
        ])
}

extension RunBatch {
    fileprivate static let shape = AnswerShape<Self>(
        "RunBatch",
        required: [
            .init("done", { JSONValue.texts($0.done) }, schema: .list(of: .anyText)),
            .init(
                "refused",
                { JSONValue.array($0.refused.map { ["id": .string($0.run), "reason": .string($0.reason)] }) },
                schema: .list(of: .record("RefusedRun", ["id": .anyText, "reason": .anyText]))),
        ], optional: [.init("next", \.next, "More runs may match: repeat the request with it as `before`.")])
}
