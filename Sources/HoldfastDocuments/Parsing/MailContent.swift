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

    /// Adds the paragraphs that have new words. The forms of a mail should say the same, but often one is only a stub.
    mutating func add(otherForm: MailContent) {
        var form: MailContent = otherForm
        if !blocks.isEmpty {
            let known: Set<Substring> = Set(blocks.flatMap(Self.words))
            form.blocks.removeAll { known.isSuperset(of: Self.words($0)) }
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

    private static func words(_ block: Block) -> [Substring] {
        block.text.lowercased().split { !$0.isLetter && !$0.isNumber }
    }
}
