/// A piece of a document's text, as its author has divided it.
struct Block: Sendable, Hashable {
    /// The level of a heading, from 1; nil for all other text.
    var level: Int?
    var text: String
    /// From 1; nil if the document has no pages.
    var page: Int?
    /// From 1; nil if nobody can look it up.
    var line: Int?
    /// Whether it is an item of a list or a row of a table. These follow each other without a blank line.
    var isItem = false
    /// Whether its reader has put `~~` around text that is struck out. In other text, tildes mean nothing.
    var hasStruckText: Bool = false
}

/// Finds the blocks of a text that comes piece by piece.
protocol BlockReader {
    /// The document's title, as far as it is known.
    var title: String? { get }

    /// - Parameter text: UTF-8 that ends with a whole character.
    mutating func read(_ text: [UInt8], into blocks: inout [Block])

    /// Called after the last piece.
    mutating func finish(into blocks: inout [Block])
}
