import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// How often the durable runs of all workers together may ask a model. The others wait without a worker, in turn.
///
/// It counts turns. A request that is sent again after a failure does not count again.
public struct ModelRate: Sendable, Hashable {
    /// Agents with the same name here share the limit.
    public var name: String
    public var requests: Int
    /// No span of this length has more than ``requests``.
    public var window: Duration

    public init(name: String, requests: Int, per window: Duration = .seconds(60)) {
        self.name = name
        self.requests = requests
        self.window = window
    }

    /// Counts a request, or gives the run a time at which it may ask again. `P:hf:rate:NAME` has the times of the last
    /// requests, `P:hf:rate:NAME:next` the next time to give out, and the run's field `ticket` its own.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; id; name; requests; the window in ms; a text that no other request has.
    /// - Returns: 0, or the ms until the run's time.
    /// Atomic: no window has more requests, and a new run does not pass those that wait.
    static let reserve: RedisScript = RedisScript(
        name: "agent.rate",
        RunLua.prelude + """
            local id, key, limit, window = ARGV[2], P .. ':hf:rate:' .. ARGV[3], tonumber(ARGV[4]), tonumber(ARGV[5])
            if not live(id) or call('ZSCORE', key, ARGV[6]) then return 0 end
            local ticket = tonumber(field(run(id), 'ticket'))
            if ticket and ticket > MS then return ticket - MS end
            call('ZREMRANGEBYSCORE', key, '-inf', int(MS - window))
            local due = ticket and MS or math.max(MS, tonumber(call('GET', key .. ':next')) or 0)
            local surplus = call('ZCARD', key) - limit
            if surplus >= 0 then
              due = math.max(due, tonumber(call('ZRANGE', key, surplus, surplus, 'WITHSCORES')[2]) + window)
            end
            if due <= MS then
              call('ZADD', key, int(MS), ARGV[6])
              call('PEXPIRE', key, int(window))
              call('HDEL', run(id), 'ticket')
              return 0
            end
            if not ticket then
              local after = due + window / limit
              call('SET', key .. ':next', string.format('%.3f', after), 'PX', int(math.ceil(after - MS)))
            end
            call('HSET', run(id), 'ticket', int(math.ceil(due)))
            return math.ceil(due - MS)
            """)
}

extension RunStore {
    /// - Returns: nil if the run may ask the model now, or else how long it must wait.
    func reserve(_ rate: ModelRate, for run: String) async throws(RunError) -> Duration? {
        let arguments: [RedisArgument] = [
            RedisArgument(run), RedisArgument(rate.name), RedisArgument(max(1, rate.requests)),
            RedisArgument(max(1, rate.window.milliseconds)), RedisArgument(client.runtime.randomHex(bytes: 8)),
        ]
        let pause: Int64 = try await call(ModelRate.reserve, arguments).integer ?? 0
        return pause > 0 ? .milliseconds(pause) : nil
    }
}
