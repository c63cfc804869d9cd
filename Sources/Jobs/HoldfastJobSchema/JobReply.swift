package import HoldfastRedis

/// The words with which the scripts of jobs answer. The comment of each script says what they mean there.
package enum JobReply: String, CaseIterable {
    /// To a producer.
    case ok, live, other, lost, guarded
    /// About the outcome of an execution.
    case finished, failed, requeued, scheduled, returned, stopped, repeated, stale, gone, dropped
    /// To an operator.
    case missing, started, canceled, deleted, doubled, asked, unheard, alive, more, forgotten
    /// To a scheduler of cron entries.
    case enqueued, taken, moved

    /// Nil for anything else, such as a job's status.
    package init?(_ reply: RedisReply?) {
        guard let text = reply?.text else { return nil }
        self.init(rawValue: text)
    }
}
