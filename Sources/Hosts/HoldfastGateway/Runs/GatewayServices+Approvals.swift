import HTTPTypes
import HoldfastAgents
import HoldfastRuntime
import Hummingbird

/// The routes for people who answer the questions of runs.
extension GatewayServices {
    var approvalEndpoints: [Endpoint] {
        [
            Endpoint(
                .get, "/v1/approvals", .read, group: "approvals", name: "list_approvals",
                "Lists the open questions, the oldest first.",
                parameters: Self.approvalParameters + [.init(name: "limit", schema: .integer(1...1000, default: 100))],
                answers: [
                    .json(
                        .list(
                            "ApprovalList", "approvals", of: OpenApproval.shape.schema,
                            others: [
                                "count": ["type": "integer", "description": "The matches on all pages."],
                                "next": ["type": "string", "description": "Missing on the last page."],
                            ]), "The questions.")
                ]
            ) { call in
                let page: ApprovalPage = try await approvals(call, limit: call.integer("limit") ?? 100)
                let approvals = page.open.map { OpenApproval.shape.json(($0, call.isBrief)) }
                return Response(members: [
                    "approvals": .array(approvals), "count": page.count.answer, "next": page.next?.answer,
                ])
            }.applyingLimits.showingOwnRuns,
            Endpoint(
                .post, "/v1/approvals/{approval}", .approve, group: "approvals", name: "answer_approval",
                "Answers a question. Only the first answer counts; the same answer again is no error.",
                body: .json(
                    BodySchema(
                        properties: [
                            .required(
                                "decision",
                                .choice(
                                    ["approve", "deny", "settle"],
                                    description: "settle: the call has taken effect already, with `result`.")),
                            .optional("reason", .string(length: 0...10_000, description: "Why not, for the model.")),
                            Self.asked,
                        ],
                        free: [
                            .init(name: "arguments", kind: .object, description: "What to call the tool with instead."),
                            .init(name: "result", kind: .any, description: "The result of the settled call."),
                        ])),
                answers: [
                    .init(status: .noContent, description: "The run continues with this answer."),
                    .init(
                        status: .accepted, description: "The answer is recorded, and another person must give it too."),
                ]
            ) { call in
                let isDecided: Bool = try await decide(
                    call["approval"], asked: call.body["asked"]?.string,
                    verdict(call.body), by: call.caller)
                return Response(status: isDecided ? .noContent : .accepted)
            },
        ]
    }

    static let approvalParameters: [Endpoint.Parameter] =
        RunFilter.parameters.filter { ["q", "agent", "thread", "startedBy", "label"].contains($0.name) } + [
            .init(name: "run", schema: .string(length: 1...200)), .init(name: "tool", schema: .string(length: 1...200)),
            .init(name: "after", schema: .string(description: "`next` of the previous page.")),
        ]

    /// The open questions that the parameters of a request select, as far as the caller may see them.
    func approvals(_ call: Call, limit: Int) async throws -> ApprovalPage {
        guard let filter = try await narrowed(try RunFilter(reading: call.text), for: call.caller) else {
            return .empty
        }
        return try await runs.approvals(
            matching: filter, of: call.text("run"), tool: call.text("tool"), after: call.text("after"),
            limit: limit)
    }

    static let asked = JSONSchema.Property.optional(
        "asked",
        .string(
            length: 1...40,
            description: "`asked` of the question. The answer then does not count for a later one about this call."))

    /// - Parameter time: When the question was asked, as clients get it. Nil lets the id say which one is meant.
    /// - Returns: false if another person must give the same answer.
    func decide(
        _ approval: String, asked time: String?, _ verdict: RunDecision.Verdict, by caller: Caller
    ) async throws -> Bool {
        try await runs.answer(
            approval, asked: try time.map(Self.time), RunDecision(verdict, by: caller.name),
            isOperator: caller.controlsEffects, isNamed: !caller.tokens.isEmpty) == 0
    }

    static func time(asked text: String) throws(Refusal) -> WallTime {
        guard let time = WallTime(rfc3339: text) else {
            throw Refusal(.unprocessableContent, "invalid", "asked: must be the time that came with the question")
        }
        return time
    }

    private func verdict(_ body: JSONValue) -> RunDecision.Verdict {
        switch body["decision"]?.string {
        case "approve": .approve(arguments: body["arguments"])
        case "settle": .settle(result: body["result"] ?? .null)
        default: .deny(reason: body["reason"]?.string ?? "")
        }
    }
}
