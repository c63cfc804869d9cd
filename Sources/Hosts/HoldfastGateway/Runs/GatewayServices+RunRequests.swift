import HTTPTypes
import HoldfastAgents
import HoldfastResources
import HoldfastRuntime
import Hummingbird

/// The routes by which a page talks to a workflow: it reads what the run has published, and sends it requests.
extension GatewayServices {
    var runRequestEndpoints: [Endpoint] {
        let anything: JSONValue = ["description": "Any JSON."]
        return [
            Endpoint(
                .get, "/v1/runs/{run}/published", .read, group: "runs", name: "list_published",
                "Shows the newest value of each name that a workflow has published, also after its end.",
                answers: [.json(.record("PublishedValues", ["values": .anyObject]), "The values, by name.")]
            ) { call in Response(json: ["values": .object(try await runs.published(by: call["run"]))]) }.showingOwnRuns,
            Endpoint(
                .get, "/v1/runs/{run}/published/{name}", .read, group: "runs", name: "get_published",
                "Shows the newest value of one name. With `wait` it waits for the first one.", parameters: [.wait],
                answers: [
                    .json(.record("PublishedValue", ["value": anything]), "The value."),
                    .init(status: .noContent, description: "The run has not published this name yet."),
                ], handle: showValue
            ).showingOwnRuns,
            Endpoint(
                .post, "/v1/runs/{run}/requests/{event}", .run, group: "runs", name: "send_request",
                "Sends a request to a workflow, with the body as its data, and waits for the reply.",
                parameters: [
                    .idempotencyKey,
                    .init(
                        name: "wait",
                        schema: .integer(0...60, description: "For how many seconds to wait.", default: 30)),
                ], body: .anyJSON,
                answers: [
                    .json(
                        .record("RunReply", ["key": .anyText], optional: ["answer": anything, "refusal": .anyText]),
                        "The reply has either `answer` or `refusal`."),
                    .init(
                        status: .accepted,
                        description: "There is no reply yet. Repeat the request with `key` as its Idempotency-Key.",
                        content: ("application/json", .record("OpenRequest", ["key": .anyText]))),
                ], handle: sendRequest),
        ]
    }

    @Sendable private func showValue(_ call: Call) async throws -> Response {
        let patience: Duration = min(call.wait ?? .zero, limits.longestWait)
        let value: JSONValue? = try await runs.value(call["name"], of: call["run"], patience: patience)
        return value.map { Response(json: ["value": $0]) } ?? Response(status: .noContent)
    }

    @Sendable private func sendRequest(_ call: Call) async throws -> Response {
        let key: String = try call.idempotencyKey?.text ?? runtime.randomHex(bytes: 16)
        let reply: RunReply? = try await runs.request(
            call["event"], call.body, to: call["run"], key: key,
            patience: min(.seconds(call.integer("wait") ?? 30), limits.longestWait), by: call.caller.name)
        var response: Response = Response(
            json: .object((reply?.json.object ?? [:]).merging(["key": .string(key)]) { $1 }))
        if reply == nil { response.status = .accepted }
        return response
    }
}
