package import HoldfastRedis

/// The fields of a job's record. Those with `hf_` are Holdfast's own, and RQ ignores them.
package enum JobRecordField: String, CaseIterable {
    /// The call, as `JobPayload` describes it.
    case data
    /// A `JobStatus`.
    case status
    /// The job's queue.
    case origin
    case description, meta, webhooks, timeout
    /// The seconds for which the job may wait in its queue.
    case ttl
    case resultTTL = "result_ttl"
    case failureTTL = "failure_ttl"
    case group = "group_id"

    case createdAt = "created_at"
    case enqueuedAt = "enqueued_at"
    case startedAt = "started_at"
    case endedAt = "ended_at"
    case lastHeartbeat = "last_heartbeat"
    case worker = "worker_name"

    case retriesLeft = "retries_left"
    case retryIntervals = "retry_intervals"
    case retryJitter = "hf_retry_jitter"
    /// How often the handler has asked to run later.
    case postponements = "number_of_retries"
    case repeatsLeft = "repeats_left"
    case repeatIntervals = "repeat_intervals"
    /// How often the job has been repeated.
    case repeats = "hf_repeats"
    case atFront = "enqueue_at_front"
    case atFrontOnRetry = "enqueue_at_front_on_retry"
    /// Set while a job waits for a place of its limit, and must then go to the front of its queue.
    case front = "hf_front"

    case dependencies = "dependency_ids"
    case firstDependency = "dependency_id"
    case toleratesFailures = "allow_dependency_failures"
    /// The dependency that was last found unmet, and the cursor of the search for one; see `Lua.wake`.
    case blocker = "hf_blocker"
    case scan = "hf_scan"
    /// The dependency whose end without a success has canceled the job.
    case lostDependency = "hf_lost_dependency"

    case limit = "rate_limit_key"
    case concurrency = "rate_limit_concurrency"
    case rateInterval = "hf_rate_interval"
    case rateBurst = "hf_rate_burst"

    /// The fencing token of the last execution. Only a job that Holdfast has executed has one.
    case token = "hf_token"
    /// The last execution, as `queue:execution`.
    case execution = "hf_execution"
    case executions = "hf_executions"
    /// The execution whose outcome is recorded.
    case completedBy = "hf_completed_by"
    /// The `created_at` of the job to which the counters belong.
    case counted = "hf_created"
    /// See `Lua.countCrash`.
    case crashes = "hf_crashes"
    case suspect = "hf_suspect"

    case uniqueKey = "hf_unique"
    case generation = "hf_generation"
    case atMostOnce = "hf_at_most_once"
    /// The `ToolGuard`s that the call of a run lacks, with spaces.
    case lackedGuards = "hf_lacks"
    /// Its `WorkMarks`.
    case marks = "hf_marks"
    /// Its `TraceCarrier`.
    case trace = "hf_trace"
    /// See `JobScripts.stage`.
    case batch = "hf_batch"
    /// See `Lua.takeTurn`.
    case name = "hf_name"
    /// See `Lua.passMemoryLimit`.
    case urgent = "hf_urgent"

    /// These follow the kind of a callback: `success`, `failure` or `stopped`.
    package static let callbackName: String = "_callback_name"
    package static let callbackTimeout: String = "_callback_timeout"

    package var argument: RedisArgument { RedisArgument(rawValue) }

    package static func query(_ fields: [Self], of key: RedisArgument) -> RedisCommand {
        RedisCommand("HMGET", arguments: [key] + fields.map(\.argument))
    }

    package static let luaNames: LuaNames =
        .cases("field", of: Self.self)
        + .macros([
            "field.successCallback": "'success\(callbackName)'", "field.callbackName": "@1 .. '\(callbackName)'",
            "field.callbackTimeout": "@1 .. '\(callbackTimeout)'",
        ])
}

extension [String: [UInt8]] {
    /// A field of a job's record that was read with HGETALL.
    package subscript(job field: JobRecordField) -> [UInt8]? {
        get { self[field.rawValue] }
        set { self[field.rawValue] = newValue }
    }
}
