/// The text of a mail, and the attachments that are read after it.
struct MailContent {
    var blocks: [Block] = []
    var attachments: [MailPart] = []
    /// Why parts were left out.
    var remarks: [String] = []

    mutating func add(_ other: MailContent) {
        blocks += other.blocks
        attachments += other.attachments
        remarks += other.remarks
    }

    /// Adds another form of the same text. It should say the same, but often one form is only a stub. A paragraph with
    /// a new word stays whole, because text that is stored twice does less harm than text that is lost.
    mutating func add(otherForm: MailContent) {
        var form: MailContent = otherForm
        if !blocks.isEmpty {
            let known: Set<Substring> = Set(blocks.flatMap(Self.words))
            let isRepetition: Bool = form.blocks.allSatisfy { known.isSuperset(of: Self.words($0)) }
            // Beside new text, a short paragraph such as "2" may be new although its words are known.
            form.blocks.removeAll { block in
                let words: [Substring] = Self.words(block)
                // Plain text does not show what is struck out.
                if block.hasStruckText { return false }
                return isRepetition || words.count >= 8 && known.isSuperset(of: words)
            }
        }
        add(form)
    }

    /// Adds the time and place of an event (RFC 5545). The other forms of the mail have its description.
    mutating func add(invitation: String) {
        let lines: [Substring] = invitation.replacing(/\R[ \t]/, with: "").split(whereSeparator: \.isNewline)
            .drop { $0 != "BEGIN:VEVENT" }
            .filter { ["DTSTART", "DTEND", "RRULE", "LOCATION"].contains(where: $0.hasPrefix) }
        if !lines.isEmpty { blocks.append(Block(text: lines.joined(separator: "\n"))) }
    }

    /// Scripts without spaces count letter by letter, because a line may end anywhere in them.
    private static func words(_ block: Block) -> [Substring] {
        block.text.lowercased().split { !$0.isLetter && !$0.isNumber }.flatMap { word in
            let isUnspaced: Bool = word.unicodeScalars.contains { $0.value >= 0x2E80 || 0x0E00...0x109F ~= $0.value }
            return isUnspaced ? word.indices.map { word[$0...$0] } : [word]
        }
    }
}
