/// Marks the parts of a page that are struck out, as Markdown does. An old price must neither count nor join the new
/// one.
struct StruckText {
    private static let deepest: Int = 256

    /// For each open element that can strike out, whether its text is struck.
    private var open: [Bool] = []
    private var isMarked: Bool = false

    mutating func begin(strikes: Bool) {
        if open.count == Self.deepest { open.removeFirst() }
        open.append(strikes || open.last == true)
    }

    mutating func end() { _ = open.popLast() }

    /// Call this before a visible character is added.
    mutating func mark(_ text: inout [UInt8]) {
        if open.last != true {
            close(&text)
        } else if !isMarked {
            text += "~~".utf8
            isMarked = true
        }
    }

    /// Call this at the end of a block or a cell.
    mutating func close(_ text: inout [UInt8]) {
        guard isMarked else { return }
        isMarked = false
        text.insert(contentsOf: "~~".utf8, at: text.lastIndex { $0 > 0x20 }.map { $0 + 1 } ?? 0)
    }
}
