public import HoldfastJobs

extension DocumentLibrary {
    /// The function that workers run for each upload.
    public static let function = "holdfast.documents.index"

    struct Work: Codable, Sendable {
        var collection: String
        var upload: Int64
        /// The collection's own id: a worker may have another library.
        var id: String
    }

    /// The result of a job.
    struct Report: Codable, Sendable {
        var document: String?
        var parts: Int?
        var state: String
    }

    /// Enqueues a job that indexes an upload. A second job for the same upload is not enqueued while one is live.
    /// - Parameter queue: Served by workers that have this library; see ``serve(in:)``.
    /// - Throws: `JobsError`.
    @discardableResult
    public func enqueue(
        _ upload: DocumentUpload, of collection: DocumentCollection, on queue: Queue
    ) async throws -> JobID {
        let payload = try JobPayload(
            function: Self.function,
            keywords: ["collection": collection.name, "upload": upload.number, "id": try await collection.id()])
        var options = JobOptions(
            timeout: .seconds(6 * 3600), retry: .exponential(8, first: .seconds(5), cap: .seconds(600)))
        options.unique = .init("documents:\(try await collection.id()):\(upload.number)", whenLive: .adopt)
        options.description = "index \(upload.document.prefix(200)) in \(collection.name)"
        return try await queue.enqueue([NewJob(payload, options: options)])[0]
    }

    /// Makes workers with these handlers index the uploads of this library.
    public func serve(in handlers: inout HandlerRegistry) {
        handlers.register(Self.function) { (work: Work, context: JobContext) -> Report in
            try await perform(work)
        }
    }

    private func perform(_ work: Work) async throws -> Report {
        let collection: DocumentCollection
        do throws(DocumentError) {
            collection = try await self.collection(work.collection, mustExist: true)
            guard try await collection.id() == work.id else {
                throw DocumentError(.notFound, "the collection \(work.collection) here is another one")
            }
        } catch {
            guard error.code == .notFound else { throw error }
            throw RetryLater(
                after: .seconds(30), "\(error.message): start a worker with the library of the upload")
        }
        do throws(DocumentError) {
            let info = try await collection.index(work.upload)
            return Report(document: info.name, parts: info.parts, state: "indexed")
        } catch {
            switch error.code {
            // A newer upload has a job of its own, and a removed document needs none.
            case .superseded: return Report(state: "superseded")
            case .unreadable: throw PermanentFailure(error.message)
            case .cancelled: throw CancellationError()
            default: throw error
            }
        }
    }
}
