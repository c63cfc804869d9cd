import Foundation
import HoldfastAgents
import HoldfastCrypto
import HoldfastRuntime

/// A task in Celery's message protocol 2 (https://docs.celeryq.dev/en/stable/internals/protocol.html).
struct CeleryTask: Sendable {
    /// Also the name of the result. The same id is never sent twice.
    var id: String
    var name: String
    var queue: String
    var keywords: JSONValue
    var options: CeleryOptions
    /// The id of the first task of the same call. Nil if this is the first.
    var root: String?
    var witness: (any CallWitness)?

    /// The positional arguments, the keyword arguments, and what follows the task. Equal calls have equal bodies.
    var body: [UInt8] {
        let link: JSONValue = [
            "task": "celery.accumulate", "args": [], "kwargs": ["index": 0], "subtask_type": nil, "immutable": false,
            "options": ["task_id": .string(linkID), "queue": .string(queue)],
        ]
        let next: JSONValue = [
            "callbacks": options.linksResult ? [link] : nil, "errbacks": nil, "chain": nil, "chord": nil,
        ]
        return JSONValue.array([[], keywords, next]).bytes
    }

    /// The id of the task that stores the result, see ``CeleryOptions/linksResult``.
    var linkID: String { id + "-result" }

    /// Tells whether a repeated call has the same arguments.
    static func digest(_ body: [UInt8]) -> String { String(SHA256.hex(of: body).prefix(32)) }

    /// - Parameter now: The beginning of the task's time to expire.
    func headers(now: WallTime) -> [String: JSONValue] {
        let limit = options.timeLimit.map { JSONValue.integer(Int64($0.seconds.rounded(.up))) } ?? .null
        return [
            "lang": "py", "task": .string(name), "id": .string(id), "root_id": .string(root ?? id), "parent_id": nil,
            "group": nil, "group_index": nil, "shadow": nil, "eta": nil, "retries": 0,
            "expires": .string(Self.text(now.advanced(by: options.expires))),
            "timelimit": [limit, nil],
            // For the logs of workers.
            "argsrepr": "()", "kwargsrepr": .string(String(keywords.text.prefix(1024))), "origin": "holdfast",
            // Also of a task that is declared with ignore_result.
            "ignore_result": false,
        ]
    }

    /// ISO 8601 as Python writes it. Older versions of Python do not read a `Z`.
    private static func text(_ time: WallTime) -> String {
        Date(timeIntervalSince1970: time.seconds.rounded(.up)).formatted(.iso8601).replacing("Z", with: "+00:00")
    }
}

/// How long a task may take.
public struct CeleryOptions: Sendable, Hashable {
    /// How long the task may wait for a worker. Then workers discard it.
    public var expires: Duration
    /// After this time the worker ends the task. Nil leaves that to the task's own limit.
    public var timeLimit: Duration?
    /// The `global_keyprefix` of the workers' `broker_transport_options`.
    public var brokerKeyPrefix: String = ""
    /// The `global_keyprefix` of the workers' `result_backend_transport_options`.
    public var resultKeyPrefix: String = ""
    /// Whether Celery's built-in task `accumulate` follows the task and stores its result. Workers before Celery 5.6
    /// store none for a task that is declared with `ignore_result`. It needs results in Redis.
    public var linksResult: Bool = false

    public init(expires: Duration = .seconds(86_400), timeLimit: Duration? = nil) {
        self.expires = expires
        self.timeLimit = timeLimit
    }

    /// How long a run waits for the result. Without a limit of its own, a task gets a day.
    var patience: Duration { expires + (timeLimit ?? .seconds(86_400)) + .seconds(60) }
}
