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
    /// requests, `P:hf:rate:NAME:next` the next time to give out, and `P:hf:ticket:DIGEST` the run's own. On a cluster
    /// they are in the partition of the name.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix; a digest of the run's id; name; requests; the window in ms; a text that no other request has.
    /// - Returns: 0, or the ms until the run's time.
    /// Atomic: no window has more requests, and a new run does not pass those that wait.
    static let reserve: RedisScript = RedisScript(
        name: "agent.rate",
        RunLua.prelude + """
            local id, key, limit, window = ARGV[2], P .. ':hf:rate:' .. ARGV[3], tonumber(ARGV[4]), tonumber(ARGV[5])
            if call('ZSCORE', key, ARGV[6]) then return 0 end
            local own = P .. ':hf:ticket:' .. id
            local ticket = tonumber(call('GET', own))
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
              call('DEL', own)
              return 0
            end
            if not ticket then
              local after = due + window / limit
              call('SET', key .. ':next', string.format('%.3f', after), 'PX', int(math.ceil(after - MS)))
            end
            -- A run that comes back an hour late goes to the end of the line.
            call('SET', own, int(math.ceil(due)), 'PX', int(math.ceil(due - MS) + 3600000))
            return math.ceil(due - MS)
            """)
}

extension RunStore {
    /// - Returns: nil if the run may ask the model now, or else how long it must wait.
    func reserve(_ rate: ModelRate, for run: String) async throws(RunError) -> Duration? {
        let arguments: [RedisArgument] = [
            RedisArgument(RunNames.digest(run)), RedisArgument(rate.name), RedisArgument(max(1, rate.requests)),
            RedisArgument(max(1, rate.window.milliseconds)), RedisArgument(client.runtime.randomHex(bytes: 8)),
        ]
        let owner: RunStore = part(in: whole.partition(hashing: rate.name))
        let pause: Int64 = try await owner.call(ModelRate.reserve, arguments).integer ?? 0
        return pause > 0 ? .milliseconds(pause) : nil
    }
}
