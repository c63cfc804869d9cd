package import HoldfastRedis

extension Lua {
    /// - `spawn(queue, id, name, arguments, description, timeout, retries, intervals, jitter, due)` creates a job that
    ///   runs now, or at `due` (Unix seconds). It has two halves:
    /// - `writeJob(…, jitter, status, field, value, …)` writes the record, and returns whether it could.
    /// - `offerJob(queue, id, due)` passes it to the workers, and returns whether it is queued behind others.
    package static let spawn: LuaFragment = LuaFragment(
        needs: "ISO P call ring", defines: "writeJob offerJob spawn", names: names,
        """
        local function writeJob(
          queue, id, name, arguments, description, timeout, retries, intervals, jitter, status, ...)
          -- Some values of foreign records can be decoded but not encoded, such as 1e999. They must not end the script
          -- in the middle of a batch.
          local valid, text = pcall(cjson.encode, arguments)
          if not valid then return false end
          call('HSET', $key.job(id), $field.data, '[' .. cjson.encode(name) .. ', null, [], ' .. text .. ']',
            $field.origin, queue, $field.status, status, $field.createdAt, ISO, $field.enqueuedAt, ISO,
            $field.description, description, $field.timeout, timeout, $field.retriesLeft, retries, $
              $field.retryIntervals, intervals,
            $field.retryJitter, jitter, ...)
          return true
        end
        local function offerJob(queue, id, due)
          call('SADD', $key.queues, $key.queue(queue))
          if due then
            call('ZADD', $key.scheduled(queue), string.format('%.3f', due), id)
          elseif call('RPUSH', $key.queue(queue), id) == 1 then
            ring(queue)
          else
            return true
          end
        end
        local function spawn(queue, id, name, arguments, description, timeout, retries, intervals, jitter, due)
          local status = due and $status.scheduled or $status.queued
          if writeJob(queue, id, name, arguments, description, timeout, retries, intervals, jitter, status) then
            offerJob(queue, id, due)
          end
        end

        """)

    /// `follow(kind, queue, job, execution, again, value, reason)` creates the jobs that follow an outcome. It reads
    /// the job's record, which must still exist.
    /// - The callback of `kind` (success, failure or stopped) goes to `<queue>.callbacks`, with the arguments of
    ///   ``CallbackCall``.
    /// - Webhooks go to ``WebhookDelivery/queue``, with the arguments of ``WebhookCall``; not after a failure if the
    ///   job runs `again`.
    ///
    /// `value` and `reason` have the form of RQ's result stream, or are nil. The ids of the new jobs derive from the
    /// execution's id, which is unique. So each outcome creates each of them once.
    static let follow: LuaFragment = LuaFragment(
        needs: "ISO P call ring", defines: "follow", names: names,
        [spawn] + """
            local function follow(kind, queue, job, execution, again, value, reason)
              local known = call('HMGET', $key.job(job), $list(known: $field.callbackName(kind), $
                $field.callbackTimeout(kind),
                $field.webhooks, $field.enqueuedAt)) or {}
              if value == '' then value = nil end
              if $known.callbackName and $known.callbackName ~= '' then
                spawn(queue .. '.callbacks', execution .. '-' .. kind, $known.callbackName,
                  { kind = kind, job_id = job, queue = queue, execution_id = execution, runs_again = again,
                    return_value = value, exc_string = reason },
                  $known.callbackName .. ' (' .. kind .. ' of ' .. job .. ')', tonumber($known.callbackTimeout) $
                    or 60, \(callbackRetries))
              end
              if not $known.webhooks or kind == 'stopped' or (kind == 'failure' and again) then return end
              local valid, hooks = pcall(cjson.decode, $known.webhooks)
              if not valid or type(hooks) ~= 'table' then return end
              local event = kind == 'success' and $status.finished or $status.failed
              for index, hook in ipairs(hooks) do
                if type(hook) == 'table' and hook.job_status == event then
                  spawn('\(WebhookDelivery.queue.text)', execution .. '-' .. event .. '-' .. index,
                    '\(WebhookDelivery.function)',
                    { hook = hook, job_id = job, queue = queue, enqueued_at = $known.enqueuedAt or nil, ended_at = ISO,
                      exc_string = reason },
                    'webhook: ' .. job .. ' ' .. event, (tonumber(hook.timeout) or 10) + 30, \(webhookRetries))
                end
              end
            end

            """)

    /// `notify(url, id, kind, data, description)` creates a webhook about something that is no job. `data` is JSON.
    /// The receiver gets a POST with the body of ``EventCall``.
    package static let notify: LuaFragment = LuaFragment(
        needs: "ISO spawn", defines: "notify",
        """
        local function notify(url, id, kind, data, description)
          spawn('\(WebhookDelivery.queue.text)', id, '\(WebhookDelivery.eventFunction)',
            { url = url, type = kind, timestamp = ISO, data = data }, description, 40, \(webhookRetries))
        end

        """)

    private static let callbackRetries = arguments(CallbackCall.retries)

    private static let webhookRetries = arguments(WebhookDelivery.retries)

    /// The arguments of `spawn` for a retry policy.
    private static func arguments(_ policy: RetryPolicy) -> String {
        "\(policy.maximum), '\(JSONList.write(policy.intervals.map(\.secondsRoundedUp)))', '\(policy.jitter)'"
    }
}
