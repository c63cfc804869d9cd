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

    /// Adds the lines that have new words. The forms of a mail should say the same, but often one is only a stub.
    mutating func add(otherForm: MailContent) {
        var form: MailContent = otherForm
        if !blocks.isEmpty {
            let known: Set<Substring> = Set(blocks.flatMap { Self.words($0.text[...]) })
            for index in form.blocks.indices {
                form.blocks[index].text = form.blocks[index].text.split(separator: "\n")
                    .filter { !known.isSuperset(of: Self.words($0)) }.joined(separator: "\n")
            }
            form.blocks.removeAll(where: \.text.isEmpty)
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
    private static func words(_ text: Substring) -> [Substring] {
        text.lowercased().split { !$0.isLetter && !$0.isNumber }.flatMap { word in
            let isUnspaced: Bool = word.unicodeScalars.contains { $0.value >= 0x2E80 || 0x0E00...0x109F ~= $0.value }
            return isUnspaced ? word.indices.map { word[$0...$0] } : [word]
        }
    }
}
