import HTTPTypes
import HoldfastAgents
import HoldfastLocks
import HoldfastRuntime
import Hummingbird

/// The routes of locks. A client renews a lock before its TTL has passed, or loses it.
extension GatewayServices {
    var lockEndpoints: [Endpoint] {
        [
            Endpoint(
                .post, "/v1/locks/{name}", .run, group: "locks", name: "acquire_lock",
                "Acquires a lock. With `waitSeconds` it waits in line for a lock that another client holds.",
                body: .json(
                    BodySchema(properties: [
                        Self.ttl,
                        .optional("waitSeconds", .number(0...60, description: "How long to wait.", default: 0)),
                    ])), answers: [.json(Self.heldSchema, "The lock is held.", status: .created)], handle: acquire),
            Endpoint(
                .put, "/v1/locks/{name}", .run, group: "locks", name: "renew_lock", "Renews a lock.",
                parameters: [Self.handle],
                body: .json(BodySchema(properties: [Self.ttl])),
                answers: [.json(Self.heldSchema, "The lock is held for another TTL.")], handle: renew),
            Endpoint(
                .delete, "/v1/locks/{name}", .run, group: "locks", name: "release_lock", "Releases a lock.",
                parameters: [Self.handle],
                answers: [.init(status: .noContent, description: "The lock is free.")], handle: release),
            Endpoint(
                .get, "/v1/locks/{name}", .read, group: "locks", name: "get_lock", "Shows who holds a lock.",
                answers: [
                    .json(
                        .list("HolderList", "holders", of: Self.holder.schema),
                        "The holders: none, one, or several readers.")
                ]
            ) { call in
                let held = try await lockCluster.cluster.holders(of: LockName(call["name"]), withWaiters: false)
                return Response(json: ["holders": .array(held.locks.filter(\.isHeld).map(Self.holder.json))])
            },
        ]
    }

    private static let ttl = JSONSchema.Property.optional(
        "ttlSeconds", .number(0.01...86_400, description: "How long the lock lasts unless it is renewed.", default: 10))
    private static let handle = Endpoint.Parameter(
        name: "Lock-Handle", schema: .string(length: 1...1000, description: "`handle` of the lock."), isHeader: true,
        isRequired: true)

    private static let heldSchema: JSONValue = [
        "title": "HeldLock", "type": "object", "required": ["token", "handle", "validSeconds"],
        "properties": [
            "token": ["type": "integer", "description": "Send it as Fencing-Token with every write."],
            "handle": ["type": "string", "description": "Keep it to renew and release the lock."],
            "validSeconds": ["type": "number", "description": "No other client gets the lock before."],
        ],
    ]

    /// Without the owner value, which is a part of the handle.
    private static let holder = AnswerShape<HeldLock>(
        "Holder", required: [.init("mode", \.mode.rawValue)],
        optional: [
            .init("label", \.label, "The client's machine and process."),
            .init("token", { $0.token.map { Int($0.rawValue) } }), .init("remainingSeconds", \.remaining?.seconds),
        ])

    var lockCluster: (cluster: LockCluster, leases: DetachedLeases) {
        get throws(Refusal) {
            guard let locks, let leases else {
                throw Refusal(.serviceUnavailable, "no-nodes", "this gateway has no lock nodes: start it with --nodes")
            }
            return (locks, leases)
        }
    }

    private static func seconds(_ call: Call, _ name: String) -> Duration {
        switch call.body[name] {
        case .number(let seconds)?: .seconds(seconds)
        case .integer(let seconds)?: .seconds(seconds)
        default: .zero
        }
    }

    private func held(_ handle: LockHandle, for valid: Duration, status: HTTPResponse.Status = .ok) -> Response {
        Response(
            json: [
                "token": .integer(handle.token.rawValue), "handle": .string(handle.text),
                "validSeconds": .number(valid.seconds),
            ], status: status)
    }

    @Sendable private func acquire(_ call: Call) async throws -> Response {
        let (cluster, name) = (try lockCluster.cluster, try LockName(call["name"]))
        let (wait, ttl) = (min(Self.seconds(call, "waitSeconds"), limits.longestWait), Self.seconds(call, "ttlSeconds"))
        @Sendable func take() async throws -> Response {
            let lease = try await cluster.acquire(name, ttl: ttl, wait: wait > .zero ? .upTo(wait) : .none)
            return held(
                LockHandle(token: lease.token, owner: lease.owner), for: runtime.now.duration(to: lease.validUntil),
                status: .created)
        }
        // A client that has gone must not get the lock later.
        return wait > .zero ? try await call.whileClientListens(take) : try await take()
    }

    @Sendable private func renew(_ call: Call) async throws -> Response {
        let (cluster, leases) = try lockCluster
        let ttl = Self.seconds(call, "ttlSeconds")
        if let maximum = cluster.descriptor?.maximumTTL, ttl > maximum {
            throw Refusal(.badRequest, "invalid", "a lock lasts at most \(maximum) at this cluster")
        }
        let handle = try lockHandle(call)
        guard
            let valid = await leases.renew(
                try LockName(call["name"]), owner: handle.owner, token: handle.token, ttl: ttl)
        else {
            throw Refusal(
                .gone, "lost", "no majority of the lock nodes holds this lock for you: stop your work, acquire it again"
            )
        }
        return held(handle, for: valid)
    }

    @Sendable private func release(_ call: Call) async throws -> Response {
        guard
            await (try lockCluster.leases).release(
                try LockName(call["name"]), owner: try lockHandle(call).owner)
        else {
            throw Refusal(
                .serviceUnavailable, "nodes", "no majority of lock nodes answers: repeat this, or let the lock expire",
                retryAfter: .seconds(1))
        }
        return Response(status: .noContent)
    }

    private func lockHandle(_ call: Call) throws(Refusal) -> LockHandle {
        guard let handle = call.text("Lock-Handle").flatMap(LockHandle.init) else {
            throw Refusal(.badRequest, "invalid", "Lock-Handle: must be the `handle` that came with the lock")
        }
        return handle
    }
}
