import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// The answer of ``JobScripts/take``.
struct TakeReply {
    private typealias Head = JobScripts.TakeHead
    private typealias More = JobScripts.TakeMore

    /// The paused queues, from which nothing is taken; `*` for all.
    let closed: [Substring]
    let skipped: Int
    let trouble: RedisReply
    /// Whether there may be more jobs: the take stopped at one of its bounds, or ``areJobsAside``.
    let isCut: Bool
    /// Whether ``JobScripts/wake`` has dependents to enqueue, or ``JobScripts/settle`` batches.
    let areJobsAside: Bool
    let executions: [Execution]

    /// How many parts come before the first queue's.
    private static let head: Int = Head.allCases.count

    /// - Parameter arrival: When the reply came, by this machine's clock.
    /// - Returns: nil if the reply has another shape.
    init?(_ reply: RedisReply, to request: TakeRequest, at arrival: Instant) {
        guard let parts = reply.array, parts.count >= Self.head, let closed = parts[Head.closed.index].text,
            let time = parts[Head.time.index].text.flatMap(RQTime.parseSeconds), parts[Head.trouble.index].text != nil
        else { return nil }
        self.closed = closed.split(separator: ",")
        skipped = Int(parts[Head.skipped.index].integer ?? 0)
        trouble = parts[Head.trouble.index]
        isCut = parts[Head.more.index].integer != More.nothing.rawValue
        areJobsAside = parts[Head.more.index].integer == More.aside.rawValue
        var executions: [Execution] = []
        var at = Self.head
        while at < parts.count {
            guard at + 1 < parts.count, let queue = parts[at].text.map(QueueName.init(unchecked:)),
                let number = parts[at + 1].integer.flatMap(Int.init(exactly:)),
                number > 0, number <= (parts.count - at - 2) / 4
            else { return nil }
            at += 2
            for _ in 0..<number {
                guard let job = parts[at].text, let data = parts[at + 1].bytes, let enqueued = parts[at + 2].text,
                    let terms = Execution.Terms(parts[at + 3])
                else { return nil }
                at += 4
                executions.append(
                    Execution(
                        queue: queue, job: JobID(unchecked: job),
                        id: JobScripts.executionID(request.digits, place: executions.count + 1), data: data,
                        waited: RQTime.parse(enqueued).map {
                            .microseconds(max(0, time.microseconds - $0.microseconds))
                        },
                        terms: terms, claimedAt: time, sentAt: request.sentAt, arrivedAt: arrival, lease: request.lease,
                        partition: request.partition))
            }
        }
        self.executions = executions
    }
}

extension Execution {
    /// The settings and counters of an execution, as the take script returns them.
    struct Terms {
        private typealias Part = JobScripts.TakeTerms

        let timeout: Duration?
        let token: Int64
        let attempt: Int
        let crashes: Int
        let keep: String
        private(set) var repetition: Int64 = 0
        private(set) var marks: WorkMarks?

        /// The terms of most jobs, which the script leaves out: RQ's defaults.
        static let usual = Terms(field: usualTimeout, token: 1, attempt: 1, crashes: 0, keep: usualKeep)
        static let usualTimeout = "180"
        static let usualKeep = "500"

        private init(field: String, token: Int64, attempt: Int, crashes: Int, keep: String) {
            timeout = JobRecord.timeout(field: field.isEmpty ? nil : field)
            self.token = token
            self.attempt = attempt
            self.crashes = crashes
            self.keep = keep
        }

        /// Nil if the reply has another shape.
        init?(_ reply: RedisReply) {
            guard let parts = reply.array else {
                guard reply.bytes == [] else { return nil }
                self = .usual
                return
            }
            guard parts.count > Part.keep.index, let field = parts[Part.timeout.index].text,
                let token = parts[Part.token.index].integer,
                let attempt = parts[Part.executions.index].integer, let crashes = parts[Part.crashes.index].integer,
                let keep = parts[Part.keep.index].text
            else { return nil }
            self.init(field: field, token: token, attempt: Int(attempt), crashes: Int(crashes), keep: keep)
            repetition = parts.dropFirst(Part.repeats.index).first?.integer ?? 0
            marks = parts.dropFirst(Part.marks.index).first?.text.flatMap(WorkMarks.init(field:))
        }
    }
}
