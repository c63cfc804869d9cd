import HTTPTypes
import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import Hummingbird
import NIOCore

/// The routes about the gateway itself.
extension GatewayServices {
    var serverEndpoints: [Endpoint] {
        [
            Endpoint(
                .get, "/health", nil, group: "server", name: "get_health", "The same as /health/ready.",
                answers: [.json(Self.healthSchema, "The gateway works.")], handle: readiness),
            Endpoint(
                .get, "/health/ready", nil, group: "server", name: "get_readiness",
                "Tells whether the gateway and its store answer. If not, send requests to another gateway.",
                answers: [.json(Self.healthSchema, "The gateway works.")], handle: readiness),
            Endpoint(
                .get, "/health/live", nil, group: "server", name: "get_liveness",
                "Tells whether the gateway answers, even while its store does not. If not, restart it.",
                answers: [.json(Self.healthSchema, "The gateway answers.")]
            ) { _ in Response(json: ["status": "ok"]) },
            Endpoint(
                .get, "/openapi.json", nil, group: "server", name: "get_openapi", "This document.",
                answers: [.json(["type": "object"], "An OpenAPI 3.1 document.")]
            ) { _ in Response(json: OpenAPIDocument.json(endpoints, under: base)) },
            Endpoint(
                .get, "/metrics", .read, group: "server", name: "get_metrics", "The gateway's metrics, for Prometheus.",
                answers: [
                    .init(status: .ok, description: "Metrics.", content: ("text/plain", ["type": "string"]))
                ]
            ) { _ in
                // The metrics of this process are wanted most while the store is down.
                let missing: [MissingShard] = await self.store.missingShards()
                // Prometheus would take a sum without one shard for a counter that was reset.
                let stored: String? = missing.isEmpty ? try? await RunMetrics(runs, now: runtime.wallTime).text : nil
                let store: String =
                    "# HELP holdfast_store_up Whether the store answered.\n"
                    + "# TYPE holdfast_store_up gauge\nholdfast_store_up \(stored == nil ? 0 : 1)\n"
                    + partitionMetrics(missing)
                return Response(
                    status: .ok, headers: [.contentType: "text/plain; version=0.0.4; charset=utf-8"],
                    body: ResponseBody(byteBuffer: ByteBuffer(string: await metrics() + store + (stored ?? ""))))
            },
            Endpoint(
                .post, "/v1/session", nil, group: "server", name: "begin_session",
                "Begins the session of a browser: its later requests have the token in a cookie.",
                body: .json(BodySchema(properties: [.required("token", .string(length: 1...200))])),
                answers: [.init(status: .noContent, description: "The cookie is in Set-Cookie.")]
            ) { call in
                Response(
                    status: .noContent,
                    headers: [.setCookie: try beginSession(call.body["token"]?.string ?? "", call)])
            },
            Endpoint(
                .delete, "/v1/session", nil, group: "server", name: "end_session", "Ends the session of a browser.",
                answers: [.init(status: .noContent, description: "The cookie is gone.")]
            ) { call in Response(status: .noContent, headers: [.setCookie: endSession(call)]) },
        ]
    }

    @Sendable private func readiness(_ call: Call) async throws -> Response {
        var missing: [MissingShard] = []
        let isUp: Bool
        if store.configuration.partition == nil {
            isUp = (try? await store.send(RedisCommand("PING").idempotent)) != nil
        } else {
            // All gateways miss the same shard, and must stay in service for the others.
            missing = await store.missingShards(promptly: true)
            isUp = missing.flatMap(\.partitions).count < store.partitions.count
        }
        guard isUp else {
            throw Refusal(.serviceUnavailable, "store", "the store does not answer", retryAfter: .seconds(1))
        }
        if missing.isEmpty { return Response(json: ["status": "ok"]) }
        return Response(json: ["status": "degraded", "missing": .array(missing.map { .string($0.summary) })])
    }

    private func partitionMetrics(_ missing: [MissingShard]) -> String {
        guard store.isPartitioned else { return "" }
        let name: String = "holdfast_store_partition_up"
        let down: Set<Int> = Set(missing.flatMap(\.partitions))
        let samples: [String] = store.partitions.indices.map {
            "\(name){partition=\"\($0)\"} \(down.contains($0) ? 0 : 1)\n"
        }
        return "# HELP \(name) Whether the partition answered.\n# TYPE \(name) gauge\n" + samples.joined()
    }

    /// - Returns: the cookie for the browser that sent this token.
    func beginSession(_ secret: String, _ call: Call) throws(Refusal) -> String {
        guard authenticator.caller(with: secret) != nil else {
            try rate.checkStranger()
            throw Refusal(.unauthorized, "token", "this token is not valid")
        }
        return Credentials.setCookie(secret, isSecure: call.isFromHTTPS, under: base)
    }

    /// - Returns: what deletes the cookie of the browser.
    func endSession(_ call: Call) -> String { Credentials.setCookie(nil, isSecure: call.isFromHTTPS, under: base) }

    private static let healthSchema: JSONValue = [
        "title": "Health", "type": "object", "required": ["status"],
        "properties": [
            "status": ["type": "string"],
            "missing": [
                "type": "array", "items": ["type": "string"],
                "description": "With the status degraded: the shards of the store's cluster that do not answer.",
            ],
        ],
    ]
}

extension Call {
    /// Whether a browser sent it from a page with HTTPS: a proxy before the gateway has taken the TLS away.
    fileprivate var isFromHTTPS: Bool { request.headers[.origin]?.hasPrefix("https://") ?? false }
}
