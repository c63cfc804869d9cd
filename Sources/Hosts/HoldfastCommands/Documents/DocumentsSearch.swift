import ArgumentParser
import HoldfastDocuments

/// A passage as the commands print it.
struct PassageReport: Encodable {
    var place: String
    var document: String
    var heading: String
    var page: Int?
    var line: Int?
    var text: String

    init(_ passage: Passage) {
        place = passage.place
        document = passage.document
        heading = passage.heading
        page = passage.page
        line = passage.line
        text = passage.text
    }
}

struct DocumentsSearch: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "search", abstract: "Find passages in the documents of a collection.",
        discussion: """
            Words are found in any of their English forms, and without accents. The more and the rarer words a passage \
            has, the better. Words in double quotes belong together.

            With - in place of words, each line of standard input is a search of its own.

            Exit status: 1 if nothing fits.

            Examples:
              holdfast documents search manuals pump pressure
              holdfast documents search manuals '"oil filter" change' --limit 3
            """)

    @Argument(help: "The collection's name.")
    var collection: String

    @Argument(help: ArgumentHelp("A question or some words.", valueName: "word"))
    var words: [String]

    @Option(help: ArgumentHelp("The maximum number of passages, 1 to 100.", valueName: "count"))
    var limit = 5

    @Flag(help: "Do without the embedding model, for example while its server is down.")
    var wordsOnly: Bool = false

    @OptionGroup var library: LibraryOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let collection = try await library.open().collection(collection, mustExist: true)
        guard words == ["-"] else {
            let passages = try await collection.search(words.joined(separator: " "), limit: limit, wordsOnly: wordsOnly)
            if output.json { try Output.standard.json(passages.map(PassageReport.init)) } else { try show(passages) }
            if passages.isEmpty { throw CommandFailure("nothing in \(collection.name) fits these words") }
            return
        }
        try await GivenFile.eachLineOfInput { question in
            let passages = try await collection.search(question, limit: limit, wordsOnly: wordsOnly)
            if output.json {
                try Output.endless.jsonLine(passages.map(PassageReport.init))
            } else {
                try Output.endless.line("> \(question.visible)")
                try show(passages)
                try Output.standard.line()
            }
        }
    }

    private func show(_ passages: [Passage]) throws {
        let palette = Palette(for: .standard)
        for (index, passage) in passages.enumerated() {
            if index > 0, !output.quiet { try Output.standard.line() }
            try Output.standard.line(Style.bold(passage.place.visible, palette))
            if !output.quiet { try Output.standard.line(passage.text.visible) }
        }
    }
}
