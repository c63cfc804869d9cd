/// Follows the cells of an HTML table, so that values stay under their headings where cells are merged.
struct TableColumns {
    /// Merged cells beyond this column are not followed: each skipped column costs text.
    private static let widest: Int = 64

    private var row: Int = 0
    /// The first column that the cells of this row have not taken, and how many the last cell has taken.
    private var next: Int = 0
    private var width: Int = 1
    /// For each column, the last row that a cell from above covers.
    private var covered: [Int: Int] = [:]

    mutating func beginRow() { (row, next, width) = (row + 1, 0, 1) }

    /// - Parameter tag: The text of the start tag.
    /// - Returns: how many columns lie between this cell and the beginning of the one before it.
    mutating func beginCell(_ tag: [UInt8]) -> Int {
        var skipped: Int = width - 1
        while covered[next, default: -1] >= row { (next, skipped) = (next + 1, skipped + 1) }
        width = max(1, min(Self.span("colspan", in: tag), Self.widest - next))
        let height: Int = Self.span("rowspan", in: tag)
        for column in next..<next + width where height > 1 && column < Self.widest {
            covered[column] = row + height - 1
        }
        next += width
        return skipped
    }

    private static func span(_ name: String, in tag: [UInt8]) -> Int {
        guard tag.count > name.utf8.count, let found = tag.map({ $0 | 0x20 }).firstRange(of: name.utf8) else {
            return 1
        }
        let digits: ArraySlice<UInt8> = tag[found.upperBound...].drop { " =\"'".utf8.contains($0) }
            .prefix { (0x30...0x39).contains($0) }
        return Int(String(decoding: digits.prefix(5), as: UTF8.self)) ?? 1
    }
}
