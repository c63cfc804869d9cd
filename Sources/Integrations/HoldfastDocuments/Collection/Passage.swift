/// A part of a document that a search has found.
public struct Passage: Sendable, Hashable {
    /// The name of the document.
    public var document: String
    /// The title that the document has in itself.
    public var title: String?
    /// The headings above the text, with ` > ` between them. Empty if there are none.
    public var heading: String
    /// The page on which the text begins, from 1.
    public var page: Int?
    /// The line on which the text begins, from 1.
    public var line: Int?
    public var text: String
    /// Grows with how well the text fits. Only comparable within one search.
    public var score: Double

    /// Where the text is, for people: `manual.pdf, page 3`.
    public var place: String {
        let name = document.split(separator: "/").last.map(String.init) ?? document
        var places = [name]
        if let page { places.append("page \(page)") }
        if !heading.isEmpty {
            places.append(heading)
        } else if page == nil, let line {
            places.append("line \(line)")
        }
        return places.joined(separator: ", ")
    }
}
