/// Fonts that show other characters than a text has: in Symbol, `5 mg` is shown as `5 μg`.
enum SymbolFont {
    case symbol
    case wingdings
    case wingdings2

    /// LibreOffice adds a digit to a name that it has twice.
    init?(named name: some StringProtocol) {
        switch name.lowercased().split(separator: " ").joined(separator: " ") {
        case "symbol", "symbol1", "symbol2", "symbolmt", "symbol mt": self = .symbol
        case "wingdings", "wingdings1", "wingdings2": self = .wingdings
        case "wingdings 2", "wingdings 21": self = .wingdings2
        default: return nil
        }
    }

    /// Symbol's characters from 0x21 and from 0xA1. The parts of large brackets follow, which are no text.
    private static let low: [Character] = Array(
        "!∀#∃%&∋()*+,−./0123456789:;<=>?≅ΑΒΧΔΕΦΓΗΙϑΚΛΜΝΟΠΘΡΣΤΥςΩΞΨΖ[∴]⊥_‾αβχδεφγηιϕκλμνοπθρστυϖωξψζ{|}~")
    private static let high: [Character] = Array(
        "ϒ′≤⁄∞ƒ♣♦♥♠↔←↑→↓°±″≥×∝∂•÷≠≡≈…|—↵ℵℑℜ℘⊗⊕∅∩∪⊃⊇⊄⊂⊆∈∉∠∇®©™∏√⋅¬∧∨⇔⇐⇑⇒⇓◊⟨®©™∑")
    /// Wingdings has pictures. These are the ones that carry a meaning in forms and tables.
    private static let marks: [UInt32: Character] = [
        0x6F: "☐", 0x71: "☐", 0x72: "☐", 0xA8: "☐", 0x78: "☒", 0xFD: "☒", 0xFE: "☑", 0xFB: "✗", 0xFC: "✓", 0xDF: "←",
        0xE0: "→", 0xE7: "←", 0xE8: "→",
    ]

    private static let moreMarks: [UInt32: Character] = [
        0x4F: "✗", 0x50: "✓", 0x51: "☒", 0x52: "☑", 0x53: "☒", 0x54: "☒", 0xA3: "☐",
    ]

    /// The character with this number in the font, as HTML.
    func markup(_ number: UInt32) -> String { HTMLWriter.escaped(text(number)) }

    /// Programs also add 0xF000 to the numbers.
    private func text(_ number: UInt32) -> String {
        let code: Int = Int(number & 0xFF)
        let character: Character? =
            switch self {
            case .wingdings: Self.marks[UInt32(code)]
            case .wingdings2: Self.moreMarks[UInt32(code)]
            case .symbol where code == 0xF2: "∫"
            case .symbol where code > 0xA0: Self.high.dropFirst(code - 0xA1).first
            case .symbol: code > 0x20 ? Self.low.dropFirst(code - 0x21).first : nil
            }
        return String(character ?? " ")
    }

    /// A text as this font shows it. Characters that are not the font's own stay.
    func shown(_ plain: String) -> String {
        plain.unicodeScalars.map { $0.value >> 8 == 0 || $0.value >> 8 == 0xF0 ? text($0.value) : String($0) }.joined()
    }
}
