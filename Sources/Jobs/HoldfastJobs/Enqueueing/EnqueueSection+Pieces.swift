extension EnqueueSection {
    /// How much is enqueued in one step: 1000 simple jobs, which take some 10 ms, or fewer with large calls or options.
    static let largestStep = 1000
    /// How much of a larger batch one script prepares. That takes longer than to enqueue it at once.
    static let largestPiece = 400

    /// An estimate of the server's work for a job. That for a placement grows with its length.
    private func weight(of job: Job) -> Int {
        1 + (job.call.count + job.description.utf8.count) / 8192 + placement.count / 16
    }

    /// Divides the jobs, in their order, into pieces that are light enough for one script each. There is one piece if
    /// they can be enqueued in one step. A job that is heavier than a piece may be gets its own.
    static func pieces(_ sections: [EnqueueSection], step: Int = largestStep, piece: Int = largestPiece)
        -> [[EnqueueSection]]
    {
        let total = sections.reduce(0) { sum, section in
            section.jobs.reduce(sum) { $0 + section.weight(of: $1) }
        }
        if total <= step { return [sections] }
        var pieces: [[EnqueueSection]] = [[]]
        var weight = 0
        for section in sections {
            var start = 0
            for (index, job) in section.jobs.enumerated() {
                let more = section.weight(of: job)
                if weight > 0, weight + more > piece {
                    if start < index { pieces[pieces.count - 1].append(section.part(start..<index)) }
                    pieces.append([])
                    (start, weight) = (index, 0)
                }
                weight += more
            }
            pieces[pieces.count - 1].append(section.part(start..<section.jobs.count))
        }
        return pieces
    }

    private func part(_ range: Range<Int>) -> EnqueueSection {
        EnqueueSection(placement: placement, shared: shared, jobs: Array(jobs[range]))
    }
}
