import HoldfastJSON
import HoldfastValues

extension Queue {
    /// Enqueues jobs as a step of the workflow whose code calls.
    func enqueue(_ jobs: [NewJob], through recorder: any ClientCall.Recorder) async throws(JobsError) -> [JobID] {
        let payloads = jobs.map { JSONValue(keepingDigits: $0.payload.json) ?? .null }
        let shown: [String: JSONValue] = ["queue": .string(name.text), "jobs": .integer(Int64(jobs.count))]
        let ids = try await recorder.recordForJobs("job.enqueue", shown, content: .array(payloads)) { key, isRepeated in
            try await enqueue(jobs, key: key, isRepeated: isRepeated).map(\.text)
        }
        return ids.map(JobID.init(unchecked:))
    }

    private func enqueue(_ given: [NewJob], key: String, isRepeated: Bool) async throws -> [JobID] {
        var jobs = given
        for index in jobs.indices where jobs[index].options.id == nil {
            jobs[index].options.id = JobID(unchecked: "\(key)-\(index)")
            jobs[index].options.isOnce = true
        }
        do throws(JobsError) { return try await enqueue(jobs) } catch {
            // The jobs enter together, so one of them shows that an earlier attempt has enqueued all.
            let own = Set(jobs.filter { isRepeated || $0.options.isOnce }.compactMap(\.options.id))
            if error.code == .alreadyLive, !own.isDisjoint(with: error.ids) { return jobs.compactMap(\.options.id) }
            throw error
        }
    }
}
