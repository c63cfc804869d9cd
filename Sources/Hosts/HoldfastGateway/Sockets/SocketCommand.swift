import HTTPTypes
import HoldfastAgents

/// What a client can ask for over the socket of a run.
enum SocketCommand: String, Sendable, CaseIterable {
    case message, approve, deny, settle, cancel, send

    var scope: AccessScope {
        switch self {
        case .message, .cancel, .send: .run
        case .approve, .deny, .settle: .approve
        }
    }

    private static let approval = JSONSchema.Property.required("approval", .string(length: 1...300))
    private static let reason = JSONSchema.Property.optional("reason", .string(length: 0...10_000, default: ""))

    /// The members beside `command` and `id`.
    var schema: BodySchema {
        switch self {
        case .message: BodySchema(properties: [.required("text", .string(length: 1...1_000_000))])
        case .approve:
            BodySchema(
                properties: [Self.approval, GatewayServices.asked],
                free: [.init(name: "arguments", kind: .object, description: "What to call the tool with instead.")])
        case .deny: BodySchema(properties: [Self.approval, Self.reason, GatewayServices.asked])
        case .settle:
            BodySchema(
                properties: [Self.approval, GatewayServices.asked],
                free: [.init(name: "result", kind: .any, description: "The result of the settled call.")])
        case .cancel: BodySchema(properties: [Self.reason])
        case .send:
            BodySchema(
                properties: [.required("name", .string(length: 1...100)), .optional("key", .string(length: 1...300))],
                free: [.init(name: "data", kind: .any, description: "The data of the event.")])
        }
    }

    /// Reads a command.
    /// - Returns: the command, and its checked members.
    static func read(_ text: String) throws(Refusal) -> (command: SocketCommand, members: JSONValue) {
        let json: JSONValue
        do { json = try JSONValue(exactly: text) } catch {
            throw Refusal(.badRequest, "invalid", "the command is \(error)")
        }
        guard var members = json.object else {
            throw Refusal(.badRequest, "invalid", "send JSON objects such as {\"command\": \"cancel\"}")
        }
        members["id"] = nil
        guard let command = members.removeValue(forKey: "command")?.string.flatMap(Self.init) else {
            let known = allCases.map(\.rawValue).joined(separator: ", ")
            throw Refusal(.badRequest, "invalid", "there is no such command; there are \(known)")
        }
        return (command, try command.schema.checked(.object(members)))
    }
}
