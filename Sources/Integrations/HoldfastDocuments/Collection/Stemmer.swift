import GRDB
import Synchronization

/// Reduces texts to the stems of their words, for indexes outside SQLite. It uses SQLite's tokenizer, so that a
/// question finds the same texts wherever they are kept.
final class Stemmer: Sendable {
    /// A longer stem is cut, because indexes limit the size of their keys.
    private static let longestStem: Int = 200
    private static let shared: Mutex<Stemmer?> = Mutex(nil)

    /// The tokenizer belongs to this database, which has no file and no table.
    private let database: DatabaseQueue

    private init() throws { database = try DatabaseQueue() }

    /// The stems of a text, in its order.
    static func stems(of text: String) throws(DocumentError) -> [String] { try stems([SearchText.indexed(text)])[0] }

    /// The stems of each word or phrase of a question.
    static func phrases(of question: String) throws(DocumentError) -> [[String]] {
        var seen: Set<[String]> = []
        return try stems(SearchText.phrases(question).map(SearchText.indexed))
            .filter { !$0.isEmpty && seen.insert($0).inserted }
    }

    private static func stems(_ texts: [String]) throws(DocumentError) -> [[String]] {
        do {
            let stemmer: Stemmer = try shared.withLock { shared in
                let stemmer: Stemmer = try shared ?? Stemmer()
                shared = stemmer
                return stemmer
            }
            return try stemmer.database.inDatabase { db in
                let tokenizer: any FTS5Tokenizer = try db.makeTokenizer(
                    .porter(wrapping: .unicode61(diacritics: .remove)))
                return try texts.map { text in
                    try tokenizer.tokenize(document: text).map { stem, _ in
                        stem.utf8.count <= longestStem
                            ? stem : String(decoding: stem.utf8.prefix(longestStem), as: UTF8.self)
                    }
                }
            }
        } catch {
            throw DocumentError(.storage, "SQLite cannot divide a text into words: \(error)")
        }
    }
}
