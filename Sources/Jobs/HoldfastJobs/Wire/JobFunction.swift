/// The name of a job's function. It is read from the job's data only on request, because few observers want it.
struct JobFunction: Sendable, Hashable, CustomStringConvertible {
    /// The field `data` of the job's record.
    let data: [UInt8]

    /// Nil if the data does not have RQ's form.
    var name: String? {
        guard let payload = try? JobPayload(field: data, allowsPickle: true) else { return nil }
        let name = Pickle.begins(payload.json) ? Pickle.function(of: payload.json) : try? payload.function()
        return name.map { String($0.prefix(JobPayload.maximumFunctionLength)) }
    }

    /// Keeps the job's arguments out of the output of an observer that prints its events.
    var description: String { name ?? "unknown" }
}
