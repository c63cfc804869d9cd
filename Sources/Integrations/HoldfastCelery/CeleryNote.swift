import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime

/// A record of a task that Holdfast has sent, so that a repeated call sends nothing.
struct CeleryNote: Sendable, Hashable {
    var sent: WallTime
    /// The digest of the message's body.
    var digest: String
    /// The last state, if the backend does not keep it.
    var state: String?

    /// Since the last call that asked for the task.
    static let retention = Duration.seconds(30 * 86_400)

    static func key(_ id: String, on client: RedisClient) -> RedisArgument {
        RedisArgument(client.configuration.key(ToolContext.taskNote(id)))
    }

    init(sent: WallTime, digest: String, state: String? = nil) {
        (self.sent, self.digest, self.state) = (sent, digest, state)
    }

    init(text: String) throws(CeleryError) {
        guard let json = try? JSONValue(text: text), let sent = json["sent"]?.integer,
            let digest = json["digest"]?.string
        else { throw .refused("the note of the task in Redis is damaged") }
        self.init(sent: WallTime(microseconds: sent), digest: digest, state: json["state"]?.string)
    }

    var text: String {
        var members: [String: JSONValue] = ["sent": .integer(sent.microseconds), "digest": .string(digest)]
        members["state"] = state.map { .string($0) }
        return JSONValue.object(members).text
    }

    func check(_ task: CeleryTask) throws(CeleryError) {
        if digest != CeleryTask.digest(task.body) { throw .reused(id: task.id) }
    }
}

/// The progress of a task that was sent.
struct CeleryProgress: Sendable {
    var sent: WallTime
    var state: CeleryState?
}
