import ArgumentParser
import HoldfastConnection
import HoldfastDocuments
import HoldfastJobs
import HoldfastRuntime

struct DocumentsAdd: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add files to a collection, or replace their old versions.",
        discussion: """
            A folder stands for all files in it, except hidden ones and those that programs leave there, such as \
            backups. A symbolic link that leads out of the folder is reported and skipped; to add its file, name the \
            link. Files that have not changed are not indexed again. If the command is interrupted, repeat it.

            With --detach, workers index the files: one job for each, in the queue 'documents'. Start them with \
            'holdfast worker documents --documents': on this machine, or on any if the library is in PostgreSQL.

            With --embeddings, passages of a similar meaning are found too. The collection remembers the model. Files \
            that were added before are searched by their words alone until they are added again. For Azure, give \
            --embeddings-url with its ?api-version=….

            Exit status: 1 if a file could not be indexed.

            Examples:
              holdfast documents add manuals ./docs/ report.pdf
              holdfast documents add manuals ./docs/ --embeddings nomic-embed-text \\
                --embeddings-url http://localhost:11434/v1
              holdfast documents add manuals ./docs/ --detach --dir ./cluster
            """)

    @Argument(help: "The collection's name.")
    var collection: String

    @Argument(help: ArgumentHelp("Files and folders.", valueName: "path"), completion: .file())
    var paths: [String]

    @Flag(help: "Leave the indexing to workers.")
    var detach = false

    @Option(help: ArgumentHelp("The embedding model, behind an API like OpenAI's.", valueName: "name"))
    var embeddings: String?

    @Option(help: ArgumentHelp("Its URL, without /embeddings. Default: OpenAI's.", valueName: "url"))
    var embeddingsURL: String?

    @Option(
        help: ArgumentHelp(
            "The variable with its key. Default: OPENAI_API_KEY; with --embeddings-url, no key is sent.",
            valueName: "name"))
    var embeddingsKeyEnv: String?

    @OptionGroup var library: LibraryOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if embeddings == nil, embeddingsURL != nil || embeddingsKeyEnv != nil {
            throw ValidationError("--embeddings-url and --embeddings-key-env need --embeddings.")
        }
    }

    static let queue = "documents"

    private var settings: EmbeddingSettings? {
        embeddings.map { name in
            EmbeddingSettings(
                name: name, baseURL: embeddingsURL ?? OpenAIEmbeddings.defaultBaseURL,
                keyVariable: embeddingsKeyEnv ?? (embeddingsURL == nil ? "OPENAI_API_KEY" : nil))
        }
    }

    func run() async throws {
        let library = library.open()
        let found = try FoundFiles(paths, besides: library.directory)
        for link in found.foreignLinks {
            try Output.error.line("skipped \(link), a link out of its folder: name it to add it".visible)
        }
        let files = found.files
        if files.isEmpty, found.unreadable.isEmpty {
            throw CommandFailure("there is no file in \(paths.joined(separator: ", "))", code: .usage)
        }
        let collection = try await library.collection(collection, embeddings: settings)
        let report = DocumentsReport(output)
        for (folder, reason) in found.unreadable { report.fail(folder, reason) }
        if detach {
            try await connection.withJobsClient { client in
                let queue = try Queue(Self.queue, client: client, keys: .configured())
                try await each(files, report) { file throws(DocumentError) in
                    let upload = try await collection.upload(file: file)
                    if upload.isIndexed { return (.unchanged, try await collection.document(file)) }
                    do { try await library.enqueue(upload, of: collection, on: queue) } catch {
                        throw DocumentError(.service, "\(file) waits, but its job could not be enqueued: \(error)")
                    }
                    return (.waiting, try await collection.document(file))
                }
            }
        } else {
            try await each(files, report) { file throws(DocumentError) in try await Self.index(file, in: collection) }
        }
        try report.end()
    }

    /// Many files at the same time share the writes to the disk. The collection limits what needs memory.
    private static let mostAtOnce = 64

    private func each(
        _ files: [String], _ report: DocumentsReport,
        _ add: @escaping @Sendable (String) async throws(DocumentError) -> (DocumentsReport.Outcome, DocumentInfo?)
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (index, file) in files.enumerated() {
                if index >= Self.mostAtOnce { try await group.next() }
                group.addTask {
                    try await report.tell(file) { () throws(DocumentError) in try await add(file) }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Waits for another process if that indexes the same file now.
    private static func index(
        _ file: String, in collection: DocumentCollection
    ) async throws(DocumentError) -> (DocumentsReport.Outcome, DocumentInfo?) {
        do throws(DocumentError) {
            let (info, isUnchanged) = try await collection.refresh(file: file)
            return (isUnchanged ? .unchanged : .indexed, info)
        } catch {
            guard error.code == .superseded else { throw error }
        }
        let runtime = LiveRuntime()
        while true {
            guard let info = try await collection.document(file) else {
                throw DocumentError(.superseded, "it was removed while it was indexed")
            }
            if info.state == .indexed { return (.indexed, info) }
            if let problem = info.problem { throw DocumentError(.unreadable, problem) }
            do { try await runtime.sleep(for: .milliseconds(200)) } catch {
                throw DocumentError(.cancelled, "cancelled while another process indexed \(file)")
            }
        }
    }

}
