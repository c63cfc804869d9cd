import HoldfastAgents
import HoldfastBridge
import HoldfastRuntime

/// Stands in for Python behind a bridge. It serves the workflow `order`, whose steps come one after the other.
final class ScriptedClient: @unchecked Sendable {
    private static let steps: [[String: JSONValue]] = [
        ["name": "price", "effect": "pure"], ["name": "charge", "effect": "idempotent", "attempts": 20],
        ["name": "mail", "effect": "unprotected", "locks": ["mailbox"]],
        ["name": "note", "effect": "idempotent", "attempts": 20],
    ]

    private let machine: Machine
    /// Makes the effect of a step, which it gets with its run and its idempotency key.
    private let perform: (_ step: String, _ run: String, _ key: String) -> Void
    private let input: (stream: AsyncStream<[UInt8]>, continuation: AsyncStream<[UInt8]>.Continuation) =
        AsyncStream.makeStream()
    private var unread: [UInt8] = []
    private var lastID: Int64 = 0
    /// The execution and the position of each open step, by the id of its request.
    private var open: [Int64: (execution: JSONValue, position: Int)] = [:]
    private var pausedUntil: Int64 = 0

    init(on machine: Machine, perform: @escaping (String, String, String) -> Void) {
        self.machine = machine
        self.perform = perform
    }

    /// The client stands still, while its bridge runs on.
    func pause(until end: Int64) { pausedUntil = end }

    func serve(_ session: BridgeSession) async throws {
        request(["op": "hello", "protocol": 1, "client": "simulator"])
        let lease = JSONValue.integer(WorkerProcess.lease.components.seconds)
        request(["op": "serve", "workflows": ["order"], "lease": lease])
        try await session.run { [input] in
            await input.stream.first { _ in true }
        } write: { [self] bytes in
            unread += bytes
            world.after(.microseconds(world.draw(20...2000)), readWhenRunning)
        } client: { [self] in
            pausedUntil > world.now ? .paused : .running
        }
    }

    private func readWhenRunning() {
        guard pausedUntil <= world.now else { return _ = world.at(pausedUntil, readWhenRunning) }
        machine.add { [self] in
            while let end = unread.firstIndex(of: UInt8(ascii: "\n")) {
                let line = Array(unread[..<end])
                unread.removeSubrange(...end)
                world.trace(line + [13, 10], "\(machine.hostName) hears from its bridge")
                do { handle(try JSONValue(bytes: line)) } catch { world.violate(.progress, "the bridge sends no JSON") }
            }
        }
    }

    private func handle(_ message: JSONValue) {
        let id = message["id"]?.integer ?? 0
        switch message["event"]?.string {
        case "execute": ask(for: 0, in: message["execution"] ?? .null)
        case "attempt":
            guard let position = open[id]?.position else { return }
            let name = Self.steps[position]["name"]?.string ?? ""
            perform(name, message["run"]?.string ?? "", message["key"]?.string ?? "")
            send(["op": "answer", "call": message["call"] ?? .null, "ok": "done"])
        case nil:
            // The worker has ended, as after a long pause. Its process ends too, and is started again.
            if id == 2 { return input.continuation.finish() }
            guard let (execution, position) = open.removeValue(forKey: id) else { return }
            guard let code = message["error"]?["code"]?.string else { return ask(for: position + 1, in: execution) }
            world.reach(code)
            request(["op": "end", "execution": execution, "failure": message["error"]?["message"] ?? .null])
        default: break
        }
    }

    private func ask(for position: Int, in execution: JSONValue) {
        guard position < Self.steps.count else { return request(["op": "end", "execution": execution, "result": "1"]) }
        lastID += 1
        open[lastID] = (execution, position)
        let step = Self.steps[position].merging(["id": .integer(lastID)]) { $1 }
        send(["op": "steps", "execution": execution, "steps": [.object(step)]])
    }

    private func request(_ fields: [String: JSONValue]) {
        lastID += 1
        send(fields.merging(["id": .integer(lastID)]) { $1 })
    }

    private func send(_ fields: [String: JSONValue]) {
        input.continuation.yield(Array((JSONValue.object(fields).text + "\n").utf8))
    }
}
