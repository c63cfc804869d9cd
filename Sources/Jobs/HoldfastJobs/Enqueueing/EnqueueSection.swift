import HoldfastRedis
import HoldfastValues

/// Jobs that differ only in their ids, calls and descriptions. Everything else is sent once for all of them.
struct EnqueueSection {
    struct Job {
        let id: JobID
        /// The field `data` of the job's record.
        let call: [UInt8]
        let description: String
    }

    /// See ``NewJob/placement()``.
    let placement: [UInt8]
    /// Names and values in turn.
    let shared: RedisArguments
    private(set) var jobs: [Job]

    /// - Parameter trace: The producer's trace context, in which the jobs will run.
    /// - Throws: ``JobsError`` with `invalid`, `unreadable` or `tooLarge`.
    static func divide(
        _ jobs: some Sequence<(NewJob, JobID)>, queue: QueueName, trace: [UInt8]? = nil
    ) throws(JobsError) -> [EnqueueSection] {
        var sections: [EnqueueSection] = []
        // The shared fields of one job. They start a new section only if they differ from those of the job before.
        var shared = RedisArguments()
        for (new, id) in jobs {
            let placement = try new.placement()
            shared.removeAll()
            for field in try new.fields(queue: queue) {
                shared.append(field.name)
                shared.append(field.value)
            }
            if let trace {
                shared.append(TraceCarrier.field)
                shared.append(trace)
            }
            let job = Job(id: id, call: new.payload.field, description: new.description)
            if let last = sections.indices.last, sections[last].placement == placement, sections[last].shared == shared
            {
                sections[last].jobs.append(job)
            } else {
                sections.append(EnqueueSection(placement: placement, shared: shared, jobs: [job]))
            }
        }
        return sections
    }

    /// The arguments of ``JobScripts/enqueue``.
    static func arguments(prefix: String, queue: QueueName, _ sections: [EnqueueSection]) -> RedisArguments {
        var arguments = RedisArguments()
        arguments.append(prefix)
        arguments.append(queue.text)
        for section in sections { section.append(section.jobs[...], to: &arguments) }
        return arguments
    }

    /// - Parameter jobs: The jobs of this section to append.
    func append(_ jobs: ArraySlice<Job>, to arguments: inout RedisArguments) {
        for parameter in JobScripts.SectionHead.allCases {
            switch parameter {
            case .placement: arguments.append(placement)
            case .jobs: arguments.append(jobs.count)
            case .sharedArguments: arguments.append(shared.count)
            }
        }
        arguments.append(contentsOf: shared)
        for job in jobs {
            for parameter in JobScripts.SectionJob.allCases {
                switch parameter {
                case .id: arguments.append(job.id.text)
                case .data: arguments.append(job.call)
                case .description: arguments.append(job.description)
                }
            }
        }
    }
}
