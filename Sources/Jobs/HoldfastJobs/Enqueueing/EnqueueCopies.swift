import HoldfastRedis

/// Enqueues many new jobs that differ only in their calls. The script enqueues the first one, with all its checks. The
/// others are copies of its record that get their own calls. Everything is one transaction.
///
/// This costs the server a quarter less than the script alone. The arguments of a script are copied into Lua and out
/// again, and the script writes each field for each job.
struct EnqueueCopies {
    /// With fewer jobs the extra commands cost more than the copies save.
    static let fewest = 32
    /// The maximum size in bytes of the first job's call, and of its description. Copies start with them, and servers
    /// store records with larger fields in a form that takes more memory (`hash-max-listpack-value`).
    static let largest = 512

    /// The size in bytes of one job's commands without its call and description: four keys and some names.
    private static let overhead = 300

    let transaction: RedisTransaction

    /// - Parameter sections: Jobs with new random ids. The copies are written without checking whether their ids exist.
    /// - Parameter declared: The keys that each call of a script declares.
    /// - Returns: nil if the jobs cannot be enqueued like this, or if it would not save anything.
    init?(prefix: String, queue: QueueName, _ sections: [EnqueueSection], declared: [RedisArgument] = []) {
        guard sections.count == 1, let section = sections.first, section.placement.isEmpty,
            section.jobs.count >= Self.fewest,
            max(section.jobs[0].call.count, section.jobs[0].description.utf8.count) <= Self.largest
        else { return nil }
        let records = Array((prefix + JobKey.job.text([])).utf8)
        var arguments = RedisArguments()
        arguments.append(prefix)
        arguments.append(queue.text)
        var line = arguments
        section.append(section.jobs.prefix(1), to: &arguments)
        var transaction = RedisTransaction(
            bytes: section.jobs.reduce(0) { $0 + $1.call.count + $1.description.utf8.count + Self.overhead })
        transaction.append(JobScripts.enqueue.command(keys: declared, arguments: arguments))
        line.append(section.jobs[0].id.text)
        for job in section.jobs.dropFirst() {
            arguments.removeAll()
            arguments.append(records, section.jobs[0].id.text)
            arguments.append(records, job.id.text)
            transaction.append("COPY", arguments)
            arguments.removeAll()
            arguments.append(records, job.id.text)
            arguments.append(JobRecordField.data.rawValue)
            arguments.append(job.call)
            arguments.append(JobRecordField.description.rawValue)
            arguments.append(job.description)
            transaction.append("HSET", arguments)
            line.append(job.id.text)
        }
        // Sends the script's source: if the server had lost the script, the copies would be in no queue.
        transaction.append(JobScripts.enqueueCopies.command(keys: declared, arguments: line, bySource: true))
        self.transaction = transaction
    }

    /// - Returns: Whether the jobs are enqueued. If not, nothing of them is left.
    static func succeeded(_ replies: [RedisReply]) -> Bool { replies.last?.integer == 1 }
}
