import Foundation
import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime

/// Celery's broker in Redis: a list for each queue, in the format of kombu.
struct RedisBroker: Sendable {
    let client: RedisClient

    /// Adds a task to its queue, unless it was added before.
    ///
    /// - KEYS: the queue; the note of the task.
    /// - ARGV: the message; the note; the milliseconds to keep it.
    /// - Returns: the note of the message that was sent.
    /// Atomic: a task is in its queue if and only if it has a note.
    static let send = RedisScript(
        name: "celery.send",
        """
        local note = redis.call('GET', KEYS[2])
        if note then
            redis.call('PEXPIRE', KEYS[2], ARGV[3])
            return note
        end
        -- First what may fail.
        redis.call('LPUSH', KEYS[1], ARGV[1])
        redis.call('SET', KEYS[2], ARGV[2], 'PX', ARGV[3])
        return ARGV[2]
        """)

    /// - Returns: When the task was sent.
    func send(_ task: CeleryTask, now: WallTime) async throws(CeleryError) -> WallTime {
        let body = task.body
        let reply: RedisReply
        do {
            reply = try await client.run(
                Self.send,
                keys: [RedisArgument(task.options.brokerKeyPrefix + task.queue), CeleryNote.key(task.id, on: client)],
                arguments: [
                    RedisArgument(Self.envelope(task, body, now: now).text),
                    RedisArgument(CeleryNote(sent: now, digest: CeleryTask.digest(body)).text),
                    RedisArgument(CeleryNote.retention.nanoseconds / 1_000_000),
                ], idempotent: true)
        } catch {
            throw CeleryError(error, isSent: false)
        }
        let note = try CeleryNote(text: reply.text ?? "")
        try note.check(task)
        return note.sent
    }

    /// A message as kombu's virtual transports store it. Priority 0 is the list with the queue's own name.
    static func envelope(_ task: CeleryTask, _ body: [UInt8], now: WallTime) -> JSONValue {
        [
            "body": .string(Data(body).base64EncodedString()), "content-encoding": "utf-8",
            "content-type": "application/json", "headers": .object(task.headers(now: now)),
            "properties": [
                "correlation_id": .string(task.id), "reply_to": "", "delivery_mode": 2, "priority": 0,
                // Workers keep messages that they have not acknowledged under this name.
                "delivery_tag": .string(task.id), "body_encoding": "base64",
                // Where the message goes back to if its worker dies.
                "delivery_info": ["exchange": "", "routing_key": .string(task.queue)],
            ],
        ]
    }
}

/// Celery's result backend in Redis.
struct RedisResults: Sendable {
    let client: RedisClient

    func state(of task: CeleryTask) async throws(CeleryError) -> CeleryState? {
        let prefix: String = task.options.resultKeyPrefix
        // Celery 5.4 always puts `_` after the prefix. Later versions do not if it ends with a separator.
        let prefixes: [String] = prefix.isEmpty ? [""] : [prefix, prefix + "_"]
        let keys: [RedisArgument] = ([task.id] + (task.options.linksResult ? [task.linkID] : [])).flatMap { id in
            prefixes.map { RedisArgument("\($0)celery-task-meta-\(id)") }
        }
        do {
            let reply = try await client.send(RedisCommand("MGET", arguments: keys).idempotent)
            return reply.array?.lazy.compactMap(\.bytes).first.map { CeleryState(bytes: $0) }
        } catch {
            throw CeleryError(error, isSent: true)
        }
    }
}
