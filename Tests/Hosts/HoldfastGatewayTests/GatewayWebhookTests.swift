import HoldfastAgents
import HoldfastHTTP
import HoldfastJobs
import HoldfastRuntime
import LocalHTTPServer
import Synchronization
import Testing

/// The webhooks of runs, as their receiver gets them.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayWebhookTests {
    private static let secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

    private struct Told: Sendable {
        var id: String
        var body: JSONValue
    }

    /// Runs a receiver that refuses the first delivery, and workers that deliver.
    private func receiving(
        _ body: @escaping @Sendable (GatewayClient, _ url: String, AsyncStream<Told>) async throws -> Void
    ) async throws {
        let (told, receive) = AsyncStream<Told>.makeStream()
        let requests = Mutex(0)
        try await GatewayFixture.with { fixture in
            try await LocalHTTPServer.run { request, responder in
                let isFirst = requests.withLock { count in
                    count += 1
                    return count == 1
                }
                if isFirst { return try await responder.answer(503, [("retry-after", "1")]) }
                let headers = HTTPHeaders(request.fields.map { .init(name: $0.name, value: $0.value) })
                let isSigned = try WebhookSecret(Self.secret).verifies(
                    headers, body: request.body, now: LiveRuntime().wallTime)
                #expect(isSigned)
                receive.yield(Told(id: request["webhook-id"] ?? "", body: try JSONValue(bytes: request.body)))
                try await responder.answer(204)
            } _: { server in
                let secret = try WebhookSecret(Self.secret)
                let http = HTTPClient(WebhookDelivery.configuration(allowsInternalAddresses: true))
                let delivery = WebhookDelivery(http: http) { _ in [secret] }
                try await fixture.working(try .clerk(), webhooks: delivery) {
                    try await fixture.serving { try await body($0, "\(server.url)/told", told) }
                }
                await http.close()
            }
        }
    }

    @Test func aPersonIsCalledAndTheEndIsTold() async throws {
        try await receiving { client, url, told in
            var told = told.makeAsyncIterator()
            let run: JSONValue = ["agent": "clerk", "input": "Pay.", "id": "order \"7\"", "webhook": .string(url)]
            #expect(try await client.post("/v1/runs", run).status == 201)

            var next = await told.next()
            let question = try #require(next)
            #expect(question.body["type"] == "run.asked" && question.body["timestamp"]?.string != nil)
            let data = try #require(question.body["data"])
            #expect(data["run"] == "order \"7\"" && data["agent"] == "clerk" && data["tool"] == "pay")
            #expect(data["arguments"] == ["cents": 5])
            let approval = try #require(data["approval"]?.string)
            let path = "/v1/approvals/order%20%227%22:1:0"
            #expect(approval == "order \"7\":1:0")
            let asked = try #require(question.body["timestamp"])
            #expect(try await client.post(path, ["decision": "approve", "asked": asked]).status == 204)

            next = await told.next()
            let end = try #require(next)
            #expect(end.body["type"] == "run.completed" && end.id != question.id)
            #expect(end.body["data"]?["text"] == "<b>Paid</b>\n\nid: 99\ndata: x")
        }
    }

    @Test func aCancelledRunAndItsContinuationAreToldToo() async throws {
        try await receiving { client, url, told in
            var told = told.makeAsyncIterator()
            let first: JSONValue = ["agent": "clerk", "input": "", "id": "r", "thread": "t", "webhook": .string(url)]
            #expect(try await client.post("/v1/runs", first).status == 201)
            let question = await told.next()
            #expect(question?.body["type"] == "run.asked")
            // A run that waits for its thread ends without a worker.
            let second: JSONValue = [
                "agent": "clerk", "input": "", "id": "s", "thread": "t", "policy": "queue", "webhook": .string(url),
            ]
            #expect(try await client.post("/v1/runs", second).status == 201)
            #expect(try await client.post("/v1/runs/s/cancel", ["reason": "no"]).status == 200)
            let next = await told.next()
            let end = try #require(next)
            #expect(end.body["type"] == "run.cancelled" && end.body["data"]?["run"] == "s")
            #expect(try await client.post("/v1/runs/r/cancel").status == 200)
            let last = await told.next()
            #expect(last?.body["data"]?["run"] == "r")
            let bad: JSONValue = ["agent": "clerk", "input": "", "webhook": "file:///etc/passwd"]
            #expect(try await client.post("/v1/runs", bad).status == 400)
        }
    }
}
