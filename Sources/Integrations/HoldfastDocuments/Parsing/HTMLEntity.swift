/// The characters that HTML writes by name or by number.
enum HTMLEntity {
    /// - Parameter name: What stands between `&` and `;`.
    /// - Returns: nil if it means nothing.
    static func text(_ name: String) -> String? {
        guard name.first == "#" else { return named[name] }
        let isHex = name.dropFirst().first.map { $0 == "x" || $0 == "X" } ?? false
        guard let number = UInt32(name.dropFirst(isHex ? 2 : 1), radix: isHex ? 16 : 10) else { return nil }
        // Old pages number the characters of Windows-1252.
        if (0x80..<0xA0).contains(number) { return TextEncoding.western.text([UInt8(number)]) }
        return Unicode.Scalar(number).map { String(Character($0)) } ?? "\u{FFFD}"
    }

    /// Whether browsers know it without its semicolon too. Other names are parts of addresses, as in `?a=1&lang=en`.
    static func needsNoSemicolon(_ name: String) -> Bool { name.first == "#" || oldest.contains(name[...]) }

    private static let oldest: Set<Substring> = Set(
        latin.split(whereSeparator: \.isWhitespace) + ["amp", "lt", "gt", "quot"])

    private static let named: [String: String] = {
        var named = ["apos": "'", "ensp": " ", "emsp": " ", "thinsp": " ", "zwnj": "", "zwj": "", "lrm": "", "rlm": ""]
        for (number, name) in latin.split(whereSeparator: \.isWhitespace).enumerated() {
            named[String(name)] = Unicode.Scalar(UInt32(0xA0 + number)).map { String(Character($0)) }
        }
        let pairs = others.split(whereSeparator: \.isWhitespace)
        for index in stride(from: 0, to: pairs.count, by: 2) { named[String(pairs[index])] = String(pairs[index + 1]) }
        // A space that does not break is one to readers, and soft hyphens are none.
        named["nbsp"] = " "
        named["shy"] = ""
        return named
    }()

    /// The names of U+00A0 to U+00FF, in order (HTML 4, section 24.2).
    private static let latin = """
        nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo not shy reg macr deg plusmn sup2 sup3 acute
        micro para middot cedil sup1 ordm raquo frac14 frac12 frac34 iquest Agrave Aacute Acirc Atilde Auml Aring AElig
        Ccedil Egrave Eacute Ecirc Euml Igrave Iacute Icirc Iuml ETH Ntilde Ograve Oacute Ocirc Otilde Ouml times Oslash
        Ugrave Uacute Ucirc Uuml Yacute THORN szlig agrave aacute acirc atilde auml aring aelig ccedil egrave eacute
        ecirc euml igrave iacute icirc iuml eth ntilde ograve oacute ocirc otilde ouml divide oslash ugrave uacute ucirc
        uuml yacute thorn yuml
        """

    /// HTML 4, sections 24.3 and 24.4.
    private static let others = """
        quot " amp & lt < gt > OElig Œ oelig œ Scaron Š scaron š Yuml Ÿ fnof ƒ circ ˆ tilde ˜ Alpha Α Beta Β Gamma Γ
        Delta Δ Epsilon Ε Zeta Ζ Eta Η Theta Θ Iota Ι Kappa Κ Lambda Λ Mu Μ Nu Ν Xi Ξ Omicron Ο Pi Π Rho Ρ Sigma Σ Tau Τ
        Upsilon Υ Phi Φ Chi Χ Psi Ψ Omega Ω alpha α beta β gamma γ delta δ epsilon ε zeta ζ eta η theta θ iota ι kappa κ
        lambda λ mu μ nu ν xi ξ omicron ο pi π rho ρ sigmaf ς sigma σ tau τ upsilon υ phi φ chi χ psi ψ omega ω
        thetasym ϑ upsih ϒ piv ϖ ndash – mdash — lsquo ‘ rsquo ’ sbquo ‚ ldquo “ rdquo ” bdquo „ dagger † Dagger ‡
        bull • hellip … permil ‰ prime ′ Prime ″ lsaquo ‹ rsaquo › oline ‾ frasl ⁄ euro € image ℑ weierp ℘ real ℜ
        trade ™ alefsym ℵ larr ← uarr ↑ rarr → darr ↓ harr ↔ crarr ↵ lArr ⇐ uArr ⇑ rArr ⇒ dArr ⇓ hArr ⇔ forall ∀
        part ∂ exist ∃ empty ∅ nabla ∇ isin ∈ notin ∉ ni ∋ prod ∏ sum ∑ minus − lowast ∗ radic √ prop ∝ infin ∞ ang ∠
        and ∧ or ∨ cap ∩ cup ∪ int ∫ there4 ∴ sim ∼ cong ≅ asymp ≈ ne ≠ equiv ≡ le ≤ ge ≥ sub ⊂ sup ⊃ nsub ⊄ sube ⊆
        supe ⊇ oplus ⊕ otimes ⊗ perp ⊥ sdot ⋅ lceil ⌈ rceil ⌉ lfloor ⌊ rfloor ⌋ lang 〈 rang 〉 loz ◊ spades ♠ clubs ♣
        hearts ♥ diams ♦
        """
}
