import HTTPTypes
import HoldfastAgents
import Hummingbird
import Logging
import NIOWebSocket

/// The route that sends a run's events over WebSocket and takes commands.
extension GatewayServices {
    var socketEndpoints: [Endpoint] {
        var endpoint = Endpoint(
            .get, "/v1/runs/{run}/socket", .read, group: "runs", name: "open_socket",
            "Opens a WebSocket. It sends the entries of the run's journal as they come, and takes commands: "
                + SocketCommand.allCases.map(\.rawValue).joined(separator: ", ") + ".",
            parameters: [.after, .text, .view],
            answers: [.init(status: .switchingProtocols, description: "The socket is open.")]
        ) { call in
            // This makes the same checks as for a socket.
            _ = try await visit(call)
            var refusal = Refusal(
                .upgradeRequired, "upgrade",
                "connect with WebSocket, on a new connection; /events is the same over HTTP")
            refusal.headers[.upgrade] = "websocket"
            throw refusal
        }
        endpoint.visit = visit
        return [endpoint.showingOwnRuns]
    }

    @Sendable private func visit(_ call: Call) async throws -> WebChannel.Visit {
        let run = call["run"]
        guard try await runs.info(run) != nil else { throw noRun(run) }
        return try serveSocket(call) { socket, place in
            try await follow(call, after: call.integer("after") ?? 0) { news in
                try await place.writing {
                    switch news {
                    case .entries(let entries): try await socket.send(entries.map(\.json))
                    case .text(let text): try await socket.send(["event": "text", "text": .string(text)])
                    case .nothing: try await socket.ping()
                    }
                }
            }
        }
    }

    /// Answers a client's commands while `feed` sends it the news of the run.
    func serveSocket(
        _ call: Call, feed: @escaping @Sendable (Socket, OpenStreams.Place) async throws -> Void
    ) throws -> WebChannel.Visit {
        let place = try streams.open(for: call)
        return { socket in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    try await feed(socket, place)
                    try await place.writing { try await socket.close(.normalClosure, "the run is over") }
                }
                group.addTask {
                    try await socket.receive { text in
                        let reply = await answer(text, call)
                        try await place.writing { try await socket.send(reply) }
                    }
                }
                // The first to end is the run, or the client.
                defer { group.cancelAll() }
                try await group.next()
            }
        }
    }

    /// Does what a client asks for, and tells it the outcome.
    private func answer(_ text: String, _ call: Call) async -> JSONValue {
        let id = (try? JSONValue(text: text))?["id"]
        var reply: [String: JSONValue] = ["event": "reply", "id": id ?? .null]
        do {
            let (command, members) = try SocketCommand.read(text)
            let caller = call.caller
            if !caller.tokens.isEmpty { try rate.check(caller.name) }
            guard caller.scopes.contains(command.scope) else {
                throw Refusal(.forbidden, "scope", "your token does not have the scope \(command.scope.rawValue)")
                    .ofToken(caller.actor, because: "scope")
            }
            if command.scope == .run { try await checkSteering(of: call["run"], caller) }
            if let approval = members["approval"]?.string {
                // The question may be one of another run than the socket's.
                try await check(run: Self.run(ofApproval: approval), caller)
            }
            try await Audit.$actor.withValue(caller.actor) {
                try await perform(command, members, call["run"], by: caller)
            }
            logger.info("\(caller.name): socket \(command.rawValue)")
            reply["done"] = true
        } catch {
            reply["done"] = false
            let refusal: Refusal = Refusal(error, logger)
            refusal.audit(route: "socket", run: call["run"], from: call.channel.remoteAddress?.ipAddress)
            reply["problem"] = refusal.json
        }
        return .object(reply)
    }

    private func perform(
        _ command: SocketCommand, _ members: JSONValue, _ run: String, by caller: Caller
    ) async throws {
        let name: String = caller.name
        let reason = members["reason"]?.string ?? ""
        func decide(_ verdict: RunDecision.Verdict) async throws {
            _ = try await self.decide(
                members["approval"]?.string ?? "", asked: members["asked"]?.string, verdict, by: caller)
        }
        switch command {
        case .message: try await runs.say(members["text"]?.string ?? "", to: run, by: name)
        case .send:
            try await runs.send(
                members["name"]?.string ?? "", members["data"] ?? .null, to: run, key: members["key"]?.string, by: name)
        case .cancel: try await runs.cancel(run, reason: reason, by: name)
        case .approve: try await decide(.approve(arguments: members["arguments"]))
        case .deny: try await decide(.deny(reason: reason))
        case .settle: try await decide(.settle(result: members["result"] ?? .null))
        }
    }
}
