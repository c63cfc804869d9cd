/// Reads a sheet that LibreOffice has saved as CSV. Its rows look like those of other tables.
struct SheetReader: BlockReader {
    let title: String? = nil
    /// Nil once it has become a heading. An empty sheet gets none.
    private var name: String?
    private var cells: [String] = []
    /// The empty cells behind them. One far cell makes LibreOffice write millions.
    private var blanks: Int = 0
    private var cell: [UInt8] = []
    private var isQuoted: Bool = false
    private var previous: UInt8 = 0

    init(name: String) { self.name = name }

    mutating func read(_ text: [UInt8], into blocks: inout [Block]) {
        for byte in text {
            switch byte {
            case UInt8(ascii: "\""):
                if !isQuoted, previous == byte { cell.append(byte) }
                isQuoted.toggle()
            case UInt8(ascii: ",") where !isQuoted: endCell()
            case 0x0A: if isQuoted { cell.append(0x20) } else { endRow(into: &blocks) }
            default: cell.append(byte)
            }
            previous = byte
        }
    }

    mutating func finish(into blocks: inout [Block]) { endRow(into: &blocks) }

    private mutating func endCell() {
        if cell.isEmpty { return blanks += 1 }
        cells += Array(repeating: "", count: blanks) + [String(decoding: cell, as: UTF8.self).trimmed]
        blanks = 0
        cell.removeAll(keepingCapacity: true)
    }

    private mutating func endRow(into blocks: inout [Block]) {
        endCell()
        blanks = 0
        defer { cells.removeAll(keepingCapacity: true) }
        guard let last = cells.lastIndex(where: { !$0.isEmpty }) else { return }
        if let heading = name.take() { blocks.append(Block(level: 1, text: heading)) }
        blocks.append(Block(text: cells[...last].joined(separator: " | ").trimmed, isItem: true))
    }
}
