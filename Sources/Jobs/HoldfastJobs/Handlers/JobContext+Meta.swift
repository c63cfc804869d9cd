import Foundation

extension JobContext {
    /// The names in `meta` that ``report(progress:_:)`` sets.
    static let progressName = "progress"
    static let noteName = "progress_note"

    /// Reports the job's progress: Python's `job.meta['progress']`, and ``JobRecord/progress`` here.
    ///
    /// It returns immediately. The worker saves the reports of all its jobs together within a quarter of a second, and
    /// the last one before the outcome. After the lease is lost, nothing is saved.
    /// - Parameters:
    ///   - progress: 0 to 1. Other numbers are clamped.
    ///   - note: A text for people, such as `3 of 7 pages`. It is cut to 1000 characters.
    public func report(progress: Double, _ note: String? = nil) {
        let bounded = progress.isNaN ? 0 : min(max(progress, 0), 1)
        write(Self.progressName, Array(String(bounded).utf8))
        if let note, let json = try? JobPayload.encode(String(note.prefix(1000)), as: "a note") {
            write(Self.noteName, json)
        }
    }

    /// Sets a value in the job's `meta`, and saves it like ``report(progress:_:)``. Other values stay as they are,
    /// including those from the producer.
    /// - Throws: ``JobsError`` with `unreadable` if the value cannot be written as JSON, or `tooLarge`.
    public func setMeta(_ name: String, _ value: some Encodable) throws(JobsError) {
        let json = try JobPayload.encode(value, as: "meta.\(name)")
        guard json.count + name.utf8.count < NewJob.maximumMetaBytes else {
            throw JobsError(.tooLarge, "a job's meta can have at most \(NewJob.maximumMetaBytes) bytes")
        }
        write(name, json)
    }

    /// A value in the job's `meta`: the one that this execution has set, or the one in the record.
    /// - Returns: nil if there is none.
    /// - Throws: ``JobsError`` with `redis`, or `unreadable` if the value is not a `Value`.
    public func meta<Value: Decodable>(
        _ name: String, as type: Value.Type = Value.self
    ) async throws(JobsError) -> Value? {
        guard let json = unsavedMeta.value(name) else { return try await record()?.meta(name, as: type) }
        do {
            return try JSONDecoder.rq.decode(type, from: Data(json))
        } catch {
            throw JobsError(.unreadable, "meta.\(name) is not a \(type): \(JobPayload.reason(error))")
        }
    }

    /// Reads the job's current record; nil if it was deleted.
    /// - Throws: ``JobsError`` with `redis` or `unreadable`.
    public func record() async throws(JobsError) -> JobRecord? {
        try await Queue(queue, client: client, keys: keys).fetch(jobID)
    }

    private func write(_ name: String, _ json: [UInt8]) {
        unsavedMeta.set(name, json)
        metaWriter.mark(unsavedMeta)
    }
}
