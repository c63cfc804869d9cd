import ArgumentParser
import HoldfastDocuments

struct DocumentsStatus: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "List the collections, or the documents of one.",
        discussion: """
            A document is waiting until its latest version is indexed. Meanwhile the version before is found.

            Examples:
              holdfast documents status
              holdfast documents status manuals --json
            """)

    @Argument(help: "The collection's name.")
    var collection: String?

    @OptionGroup var library: LibraryOptions
    @OptionGroup var output: OutputOptions

    private struct Document: Encodable {
        var document: String
        var title: String?
        var state: String
        var parts: Int
        var bytes: Int64
        var uploaded: String
        var problem: String?
        var remark: String?
    }

    private struct Collection: Encodable {
        var collection: String
        var documents: Int
        var parts: Int
        var waiting: Int
        var failed: Int
    }

    func run() async throws {
        let library = library.open()
        guard let collection else { return try await list(library) }
        let documents = try await library.collection(collection, mustExist: true).documents()
        if output.json {
            return try Output.standard.json(
                documents.map { info in
                    Document(
                        document: info.name, title: info.title, state: info.state.rawValue, parts: info.parts,
                        bytes: info.bytes, uploaded: info.uploaded.text, problem: info.problem, remark: info.remark)
                })
        }
        if output.quiet { return try documents.forEach { try Output.standard.line($0.name.visible) } }
        if documents.isEmpty { return try Output.standard.line("\(collection) has no documents") }
        var table = Table(["document", "state", "parts", "bytes", "remark"], right: [2, 3])
        for info in documents {
            table.add([
                .init(LibraryOptions.short(info.name)), .init(info.state.rawValue), .init("\(info.parts)"),
                .init("\(info.bytes)"), .init(info.problem ?? info.remark ?? ""),
            ])
        }
        for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
    }

    private func list(_ library: DocumentLibrary) async throws {
        var collections: [Collection] = []
        for name in try await library.collectionNames() {
            let documents = try await library.collection(name, mustExist: true).documents()
            collections.append(
                Collection(
                    collection: name, documents: documents.count, parts: documents.reduce(0) { $0 + $1.parts },
                    waiting: documents.count { $0.state == .waiting }, failed: documents.count { $0.state == .failed }))
        }
        if output.json { return try Output.standard.json(collections) }
        if output.quiet { return try collections.forEach { try Output.standard.line($0.collection) } }
        if collections.isEmpty { return try Output.standard.line("there is no collection in \(library.directory)") }
        var table = Table(["collection", "documents", "parts", "waiting", "failed"], right: [1, 2, 3, 4])
        for item in collections {
            table.add([
                .init(item.collection), .init("\(item.documents)"), .init("\(item.parts)"), .init("\(item.waiting)"),
                .init("\(item.failed)"),
            ])
        }
        for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
    }
}
