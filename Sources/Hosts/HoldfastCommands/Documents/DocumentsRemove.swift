import ArgumentParser
import HoldfastDocuments

struct DocumentsRemove: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove documents from a collection, or a whole collection.",
        discussion: """
            The files themselves stay.

            Examples:
              holdfast documents remove manuals report.pdf
              holdfast documents remove manuals --all
            """)

    @Argument(help: "The collection's name.")
    var collection: String

    @Argument(help: ArgumentHelp("Files, as they were added.", valueName: "path"), completion: .file())
    var documents: [String] = []

    @Flag(help: "Remove the collection with all its documents.")
    var all = false

    @OptionGroup var library: LibraryOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if all == !documents.isEmpty { throw ValidationError("Give documents, or --all.") }
    }

    func run() async throws {
        let library = library.open()
        if all {
            guard try library.remove(collection) else { throw CommandFailure("there is no collection \(collection)") }
            return try output.done("Removed \(collection).", ["removed": [collection]])
        }
        let collection = try await library.collection(collection, mustExist: true)
        var removed: [String] = []
        var missing: [String] = []
        for document in documents {
            // Documents that came over HTTP have names that are no paths.
            let names = [document, LibraryOptions.name(of: document)]
            var isRemoved = false
            for name in names where !isRemoved { isRemoved = try await collection.remove(name) }
            guard isRemoved else {
                missing.append(document)
                continue
            }
            removed.append(document)
            try output.remark("Removed \(document).")
        }
        if output.json { try Output.standard.json(["removed": removed]) }
        if !missing.isEmpty {
            throw CommandFailure("\(collection.name) has no document \(missing.joined(separator: ", "))")
        }
    }
}
