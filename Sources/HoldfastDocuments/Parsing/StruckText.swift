/// Marks the parts of a page that are struck out, as Markdown does. An old price must neither count nor join the new
/// one.
struct StruckText {
    private static let deepest: Int = 256

    /// What ends elements whose end tags are missing, from the outside in.
    private static let containers: [String: Int] = ["td": 1, "th": 1, "tr": 1, "li": 2, "p": 3]

    /// The open elements that can strike out: whether their text is struck, and the container that they began in.
    private var open: [(name: String, isStruck: Bool, container: Int)] = []
    private var containers: [Int] = []
    private var isMarked: Bool = false

    mutating func begin(_ name: String, strikes: Bool) {
        if open.count == Self.deepest { open.removeFirst() }
        open.append((name, strikes || open.last?.isStruck == true, containers.last ?? 0))
    }

    mutating func end(_ name: String) {
        if let place = open.lastIndex(where: { $0.name == name }) { open.removeSubrange(place...) }
    }

    /// Call this for the tags of all elements that are not inline.
    mutating func pass(_ name: String, isEnd: Bool) {
        guard let level = Self.containers[name] else { return }
        open.removeAll { $0.container >= level }
        containers.removeAll { $0 >= level }
        if !isEnd { containers.append(level) }
    }

    /// Call this before a visible character is added.
    mutating func mark(_ text: inout [UInt8]) {
        if open.last?.isStruck != true {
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
