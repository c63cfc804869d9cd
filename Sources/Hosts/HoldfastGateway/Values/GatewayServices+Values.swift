import HTTPTypes
import HoldfastAgents
import HoldfastLocks
import HoldfastResources
import Hummingbird
import NIOCore

/// The routes of fenced values. `HTTPResource` of HoldfastHTTPResource speaks the same protocol.
extension GatewayServices {
    var valueEndpoints: [Endpoint] {
        let value = Endpoint.Answer(
            status: .ok, description: "The value.",
            content: ("application/octet-stream", ["type": "string", "format": "binary"]))
        let none = Endpoint.Answer(status: .noContent, description: "Nothing has been written yet.")
        return [
            Endpoint(
                .get, "/v1/values/{name}", .read, group: "values", name: "read_value",
                "Reads a value. With a Fencing-Token it is refused after a later holder of the lock has been here.",
                parameters: [.fencingToken(isRequired: false)], answers: [value, none]
            ) { call in
                // The largest token is never refused, and reading does not raise the fence.
                answer(try await resource(call).read(call.fencingToken ?? .maximum))
            },
            Endpoint(
                .post, "/v1/values/{name}/fence", .run, group: "values", name: "fence_value",
                "Reads a value as the new holder of its lock. From then on writes with smaller tokens are refused.",
                parameters: [.fencingToken(isRequired: true)], answers: [value, none]
            ) { call in
                answer(try await resource(call).raise(to: call.fencingToken ?? .maximum))
            },
            Endpoint(
                .put, "/v1/values/{name}", .run, group: "values", name: "write_value",
                "Writes a value once. 412 says that a later holder of the lock has been here.",
                parameters: [.fencingToken(isRequired: true), .requiredIdempotencyKey], body: .bytes,
                answers: [
                    .init(
                        status: .noContent,
                        description: "Written. Fencing-Sequence has the number of the write, and Idempotent-Replayed "
                            + "is true for a repeat.")
                ]
            ) { call in
                guard let token = call.fencingToken, let key = try call.idempotencyKey else {
                    throw Refusal(.badRequest, "invalid", "send Fencing-Token and Idempotency-Key")
                }
                let receipt = try await resource(call).apply(call.bytes, token: token, key: key)
                var headers: HTTPFields = [
                    .fencingToken: receipt.token.description, .fencingSequence: String(receipt.sequence),
                ]
                if receipt.isReplay { headers[.idempotentReplayed] = "true" }
                return Response(status: .noContent, headers: headers)
            },
        ]
    }

    private func resource(_ call: Call) throws(ResourceError) -> RedisResource {
        try RedisResource(call["name"], on: store)
    }

    private func answer(_ value: [UInt8]?) -> Response {
        guard let value else { return Response(status: .noContent) }
        return Response(
            status: .ok, headers: [.contentType: "application/octet-stream"],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: value)))
    }
}

extension Call {
    fileprivate var fencingToken: FencingToken? {
        parameters[FencingHeaders.token]?.integer.map(FencingToken.init(rawValue:))
    }
}

extension Endpoint.Parameter {
    fileprivate static func fencingToken(isRequired: Bool) -> Endpoint.Parameter {
        .init(
            name: FencingHeaders.token,
            schema: .integer(1...FencingToken.maximum.rawValue, description: "The token of the caller's lock."),
            isHeader: true, isRequired: isRequired)
    }

    fileprivate static var requiredIdempotencyKey: Endpoint.Parameter {
        var parameter = idempotencyKey
        parameter.isRequired = true
        return parameter
    }
}
