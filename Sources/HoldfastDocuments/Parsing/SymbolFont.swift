/// Fonts that show other characters than a text has: in Symbol, `5 mg` is shown as `5 μg`.
enum SymbolFont {
    case symbol
    case wingdings

    init?(named name: some StringProtocol) {
        switch name.lowercased().filter(\.isLetter) {
        case "symbol", "symbolmt": self = .symbol
        case "wingdings": self = .wingdings
        default: return nil
        }
    }

    /// Symbol's characters from 0x21 and from 0xA1. The parts of large brackets follow, which are no text.
    private static let low: [Character] = Array(
        "!∀#∃%&∋()*+,−./0123456789:;<=>?≅ΑΒΧΔΕΦΓΗΙϑΚΛΜΝΟΠΘΡΣΤΥςΩΞΨΖ[∴]⊥_‾αβχδεφγηιϕκλμνοπθρστυϖωξψζ{|}∼")
    private static let high: [Character] = Array(
        "ϒ′≤⁄∞ƒ♣♦♥♠↔←↑→↓°±″≥×∝∂•÷≠≡≈…|—↵ℵℑℜ℘⊗⊕∅∩∪⊃⊇⊄⊂⊆∈∉∠∇®©™∏√⋅¬∧∨⇔⇐⇑⇒⇓◊⟨®©™∑")
    /// Wingdings has pictures. These are the ones that carry a meaning in forms and tables.
    private static let marks: [UInt32: Character] = [
        0x6F: "☐", 0x71: "☐", 0x72: "☐", 0xA8: "☐", 0x78: "☒", 0xFD: "☒", 0xFE: "☑", 0xFB: "✗", 0xFC: "✓", 0xDF: "←",
        0xE0: "→", 0xE7: "←", 0xE8: "→",
    ]

    /// The character with this number in the font. Programs also add 0xF000 to the numbers.
    func text(_ number: UInt32) -> String {
        let code: Int = Int(number & 0xFF)
        let character: Character? =
            switch self {
            case .wingdings: Self.marks[UInt32(code)]
            case .symbol where code == 0xF2: "∫"
            case .symbol where code > 0xA0: Self.high.dropFirst(code - 0xA1).first
            case .symbol: code > 0x20 ? Self.low.dropFirst(code - 0x21).first : nil
            }
        return HTMLWriter.escaped(String(character ?? " "))
    }

    /// A text of an XML file as this font shows it. Characters that are not the font's own stay.
    func shown(_ markup: some Sequence<UInt8>) -> String {
        String(decoding: Array(markup), as: UTF8.self).replacing(/&(#?\w+);|./.matchingSemantics(.unicodeScalar)) {
            let meant: String = $0.1.flatMap { HTMLEntity.text(String($0)) } ?? String($0.0)
            guard let number = meant.unicodeScalars.first?.value, number < 0x80 || number >> 8 == 0xF0 else {
                return String($0.0)
            }
            return text(number)
        }
    }
}
