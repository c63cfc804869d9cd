package import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Tests skip the time in which runs and jobs only wait.
extension AgentRuns {
    private static let skipInterval: Duration = .milliseconds(3)
    private static let skipPatience: Duration = .seconds(30)

    /// Moves the clock to the next due time whenever there is no work, until `isStopped`. It does not go to the due
    /// time of a run that needs a person, because the test may still answer.
    package func skipWaits(with clock: TestClock, until isStopped: () -> Bool) async throws {
        while !isStopped() {
            _ = try await store.first.jump(clock, upTo: nil)
            try await clock.sleep(for: Self.skipInterval)
        }
    }

    /// Moves the clock by `span`. It stops at each due time on the way, until the workers have done that work.
    /// - Throws: `RunError.wrongState` if work holds the clock for 30 s.
    package func advance(_ clock: TestClock, by span: Duration) async throws {
        var left: Duration = .microseconds(span.nanoseconds / 1000)
        var moved: Instant = clock.now
        while true {
            let (skipped, hasWork): (Duration, Bool) = try await store.first.jump(clock, upTo: left)
            left -= skipped
            if left <= .zero, !hasWork { return }
            if skipped > .zero { moved = clock.now }
            guard moved.duration(to: clock.now) < Self.skipPatience else {
                throw RunError.wrongState(
                    "the clock cannot advance, because a run or a job has been executed for 30 s: let its step return")
            }
            try await clock.sleep(for: Self.skipInterval)
        }
    }
}

extension RunStore {
    /// Moves the clock to the next scheduled job and enqueues that, unless there is work to do.
    /// - Returns: The time that was skipped, and whether there may be work now.
    fileprivate func jump(_ clock: TestClock, upTo limit: Duration?) async throws -> (Duration, hasWork: Bool) {
        let most: RedisArgument = limit.map { RedisArgument($0.nanoseconds / 1000) } ?? ""
        // Not with `call`, which would repeat the jump after a lost reply.
        let reply: [RedisReply] =
            try await client.run(Self.jumpScript, keys: [], arguments: [RedisArgument(keys.prefix), most]).array ?? []
        let numbers: [Int64] = reply.prefix(3).compactMap(\.integer)
        guard numbers.count == 3 else { throw RunError.damaged("the store gave an unknown reply") }
        // Before any job is enqueued, so that its worker has the new time.
        clock.skipped = .microseconds(numbers[0])
        let queues: [RedisArgument] = reply.dropFirst(3).compactMap(\.text).map { RedisArgument($0) }
        if !queues.isEmpty { _ = try await call(JobScripts.promote, [200] + queues) }
        if numbers[1] > 0 {
            var scheduler: CronScheduler = CronScheduler(client: client, keys: keys)
            scheduler.logsEvents = false
            try await scheduler.catchUp()
        }
        return (.microseconds(numbers[1]), numbers[2] == 1 || !queues.isEmpty || numbers[1] > 0)
    }

    static let jumpScript: RedisScript = RedisScript(
        ofRuns: "agent.jump", parameters: "limit",
        contract: """
            With a limit, every due time counts, and jobs that no worker can take do not hold the clock.

            - ARGV: prefix; the most microseconds to skip, or ''.
            - Returns: `{all, last, busy, queue…}`: the microseconds that all jumps and this one have skipped; 1 if work
              holds the clock; the queues that have due jobs.
            Atomic: no job begins between the look and the jump, so no lease expires by it.
            """,
        RunLua.prelude + """
            local limit, ignored = tonumber($arg.limit), {}
            for _, question in ipairs(limit and {} or call('ZRANGE', $runKey.approvals, 0, -1)) do
              local id, seen = string.match(question, '^(.*):%d+:%d+$') or '', {}
              while id ~= '' and not seen[id] do
                seen[id], ignored[field(run(id), $run.alarm)] = true, true
                id = field(run(id), $run.parent)
              end
            end
            -- The store of a test has few keys.
            local function each(kind)
              local start, found = P .. ':' .. kind .. ':', {}
              for _, key in ipairs(call('KEYS', start .. '*')) do found[string.sub(key, #start + 1)] = key end
              return pairs(found)
            end
            local busy, first, leap = 0, nil, 0
            for _, key in each('lease') do
              if call('ZCOUNT', key, NOW, '+inf') > 0 then busy = 1 end
            end
            for queue in each('queue') do
              local home = string.match(queue, '^(.*)%.callbacks$') or queue
              if not limit or call('EXISTS', $key.queueWorkers(queue), $key.queueWorkers(home)) > 0 then busy = 1 end
            end
            for _, key in each('scheduled') do
              local jobs = call('ZRANGE', key, 0, -1, 'WITHSCORES')
              for at = 1, #jobs, 2 do
                if not ignored[jobs[at]] then first = math.min(first or math.huge, tonumber(jobs[at + 1])) end
              end
            end
            -- A schedule has no last time, so it stops the clock only on the way to something else.
            local tick = (first or limit) and call('ZRANGE', $key.cronTimes, 0, 0, 'WITHSCORES')[2]
            if tick then first = math.min(first or math.huge, tonumber(tick)) end
            if busy == 0 then
              -- Scores are rounded to milliseconds.
              leap = first and math.max(0, math.ceil((first - NOW) * 1000000) + 1000) or limit or 0
              leap = math.min(leap, limit or leap)
            end
            local all = leap > 0 and call('INCRBY', $key.skipped, int(leap)) or call('GET', $key.skipped)
            local reply = { tonumber(all) or 0, leap, busy }
            for queue, key in each('scheduled') do
              if call('ZCOUNT', key, '-inf', NOW + leap / 1000000) > 0 then reply[#reply + 1] = queue end
            end
            return reply
            """)
}
