package import HoldfastRedis

/// The fields of an entry in a job's stream of results.
package enum ResultField: String, CaseIterable {
    /// A `JobResult.Outcome`.
    case type
    case worker = "worker_name"
    /// In base64.
    case value = "return_value"
    /// In base64 of zlib.
    case failure = "exc_string"
    /// 1 if the function has failed without an effect.
    case refused = "hf_refused"
    /// 1 if it had no effect because its worker could not call it.
    case unsuited = "hf_unsuited"
    case execution = "execution_id"
    case startedAt = "execution_started_at"
    case endedAt = "execution_ended_at"
}

/// The fields of RQ's record of an execution.
package enum ExecutionField: String, CaseIterable {
    case id
    case job = "job_id"
    case createdAt = "created_at"
    case lastHeartbeat = "last_heartbeat"
    case worker = "worker_name"
}

/// The fields of a worker's record.
package enum WorkerField: String, CaseIterable {
    case birth, death, state, queues, pid, hostname, version
    case address = "ip_address"
    case language = "python_version"
    case lastHeartbeat = "last_heartbeat"
    /// RQ 2 names the job of a worker, and lists no executions.
    case currentJob = "current_job"
    case successes = "successful_job_count"
    case failures = "failed_job_count"
    case workingTime = "total_working_time"
    /// The id of the worker object, and until when it keeps its name without a heartbeat.
    case instance = "hf_instance"
    case until = "hf_until"
    /// The `StoredFormat` that the worker writes.
    case format = "hf_format"
    /// The identity of its `LivenessLock`, or empty.
    case liveness = "hf_liveness"

    package var argument: RedisArgument { RedisArgument(rawValue) }
}

/// The fields of a limit's record.
package enum LimitField: String, CaseIterable {
    case concurrency
    case interval = "hf_interval"
    case burst = "hf_burst"
}
