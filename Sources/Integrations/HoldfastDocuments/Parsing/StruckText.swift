/// Marks the parts of a page that are struck out, as Markdown does. An old price must neither count nor join the new
/// one.
struct StruckText {
    private static let deepest: Int = 256

    private static let blocks: Set<String> = [
        "p", "div", "blockquote", "pre", "section", "h1", "h2", "h3", "h4", "h5", "h6", "ul", "ol", "li", "table", "tr",
        "td", "th",
    ]
    /// The elements whose end tags may be missing before this start tag.
    private static let ended: [String: Set<String>] = [
        "li": ["p", "li"], "td": ["p", "td", "th"], "th": ["p", "td", "th"], "tr": ["p", "td", "th", "tr"],
    ]

    /// The open blocks and the open elements that can strike out, and whether their text is struck.
    private var open: [(name: String, isStruck: Bool)] = []
    private var isMarked: Bool = false
    /// Whether a mark has been written. The reader resets it for each block.
    var hasMarks: Bool = false

    mutating func begin(_ name: String, strikes: Bool) {
        if open.count == Self.deepest { open.removeFirst() }
        open.append((name, strikes || open.last?.isStruck == true))
    }

    mutating func end(_ name: String) {
        if let place = open.lastIndex(where: { $0.name == name }) { open.removeSubrange(place...) }
    }

    /// Call this for the tags of all elements that are not inline.
    mutating func pass(_ name: String, isEnd: Bool) {
        guard Self.blocks.contains(name) else { return }
        if isEnd { return end(name) }
        // The items of an inner list or table do not end those of the outer one.
        let inner: Int = open.lastIndex { ["table", "ul", "ol"].contains($0.name) } ?? 0
        let ended: Set<String> = Self.ended[name] ?? ["p"]
        if let place = open[inner...].firstIndex(where: { ended.contains($0.name) }) { open.removeSubrange(place...) }
        begin(name, strikes: false)
    }

    /// Call this before a visible character is added.
    mutating func mark(_ text: inout [UInt8]) {
        if open.last?.isStruck != true {
            close(&text)
        } else if !isMarked {
            text += "~~".utf8
            (isMarked, hasMarks) = (true, true)
        }
    }

    /// Call this at the end of a block or a cell.
    mutating func close(_ text: inout [UInt8]) {
        guard isMarked else { return }
        isMarked = false
        text.insert(contentsOf: "~~".utf8, at: text.lastIndex { $0 > 0x20 }.map { $0 + 1 } ?? 0)
    }
}
