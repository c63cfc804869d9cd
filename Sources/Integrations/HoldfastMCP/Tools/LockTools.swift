import HoldfastAgents
import HoldfastLocks
import HoldfastRuntime

/// Tools with which a host takes locks.
struct LockTools: Sendable {
    let locks: HostLocks
    /// See ``HoldfastTools/init(locks:store:isShared:)``.
    var isShared = false

    var all: [AnyTool] { [acquire, release, check] }

    private var acquire: AnyTool {
        AnyTool(
            name: "acquire_lock",
            description: """
                Takes a lock, so that nobody else who uses the same lock works on the same thing meanwhile. Call it \
                before you change something that others may change too, and release_lock when you are done. Keep \
                the token of the result: release_lock and write_value need it. If somebody else holds the lock, the \
                call is refused. Then do not do the work; try again later. The lock ends by itself after \
                hold_seconds\(isShared ? "" : ", and when this session ends").
                """,
            parameters: .object([
                Parameter.name("A name for the thing, the same for everybody who uses it, for example deploy/shop"),
                Parameter.wait("How long to wait if somebody else holds the lock"),
                .optional(
                    "hold_seconds",
                    .integer(
                        1...86_400, description: "The longest time that you need the lock; it is free after that",
                        default: 600)),
            ]), effect: .idempotent
        ) { arguments, context in
            let name = try Self.lockName(arguments)
            let key = context.idempotencyKey
            // The answer to an earlier try of this call may have been lost.
            if let held = locks[name], held.key == key { return Self.report(held) }
            do {
                let held = try await locks.acquire(
                    name, wait: .seconds(arguments.number("wait_seconds")),
                    holdAtMost: .seconds(arguments.number("hold_seconds")), key: key)
                guard let held else {
                    throw ToolError.refused("you hold \(HostLocks.limit) locks: release some of them first")
                }
                return Self.report(held)
            } catch let error as LockError {
                throw ToolError.refused(await explain(error, name))
            }
        }
    }

    private var release: AnyTool {
        AnyTool(
            name: "release_lock",
            description: """
                Releases a lock that acquire_lock took, so that others can go on. Call it as soon as your work is \
                done, also if the work has failed.
                """,
            parameters: .object([
                Parameter.name("The name that acquire_lock got"),
                Parameter.token("The token that acquire_lock returned"),
            ]),
            effect: .idempotent
        ) { arguments, _ in
            let name = try Self.lockName(arguments)
            let token = FencingToken(rawValue: arguments.number("token"))
            if await locks.release(name, token) { return ["name": .string(name.text), "released": true] }
            return [
                "name": .string(name.text), "released": false,
                "note": """
                You did not hold this lock with this token any more. If you have worked under it until now, look \
                whether others have changed something meanwhile.
                """,
            ]
        }
    }

    private var check: AnyTool {
        AnyTool(
            name: "check_lock",
            description: """
                Tells who holds a lock now, and changes nothing. Use it to explain a refusal. Do not use it to decide \
                whether you may work: only acquire_lock gives you the lock.
                """,
            parameters: .object([Parameter.name("The name of the lock, for example deploy/shop")]), effect: .pure
        ) { arguments, _ in
            let name = try Self.lockName(arguments)
            let found = await locks.cluster.holders(of: name)
            guard found.sawMajority else {
                throw ToolError.refused("too few lock servers answer to tell who holds \(name); try again later")
            }
            guard let holder = found.locks.first(where: \.isHeld) else {
                return ["name": .string(name.text), "held": false]
            }
            var result: [String: JSONValue] = [
                "name": .string(name.text), "held": true,
            ]
            if !isShared { result["held_by_this_session"] = .bool(locks[name] != nil) }
            result["holder"] = holder.label.map { .string($0) }
            // Where clients share the tools, the token is all that it takes to write and to release.
            if !isShared { result["token"] = holder.token.map { .integer($0.rawValue) } }
            return .object(result)
        }
    }

    static func lockName(_ arguments: JSONValue) throws(ToolError) -> LockName {
        do { return try LockName(arguments.text("name")) } catch { throw .refused(error.description) }
    }

    private static func report(_ held: HostLocks.Held) -> JSONValue {
        ["name": .string(held.lease.name.text), "token": .integer(held.lease.token.rawValue)]
    }

    private func explain(_ error: LockError, _ name: LockName) async -> String {
        switch error {
        case .held:
            if !isShared, let held = locks[name] {
                return """
                    \(name) is already held by this session, with the token \(held.lease.token). If you took the lock \
                    yourself, go on with that token. If another agent of this session took it, wait for its release.
                    """
            }
            let holder = await locks.cluster.holders(of: name).locks.first(where: \.isHeld)?.label
            return """
                \(name) is held by \(holder ?? "somebody else"). Do not do the work now: call acquire_lock again \
                later, or with a larger wait_seconds.
                """
        case .unavailable:
            return "The lock servers do not answer, so \(name) is not yours. Try again later. (\(error))"
        case .invalid, .lost, .cancelled: return error.description
        }
    }
}
