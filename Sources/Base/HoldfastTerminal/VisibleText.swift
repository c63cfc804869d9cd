extension String {
    /// The text with control characters written out, so that what users, models and servers wrote cannot steer a
    /// terminal. Line feeds and tabs stay.
    package var visible: String { replacingControls { "\\u{\($0)}" } }

    /// The same for a text of JSON, which keeps its meaning. Encoders escape only the controls below U+0020.
    package var visibleJSON: String { replacingControls { "\\u" + String(repeating: "0", count: 4 - $0.count) + $0 } }

    /// - Parameter escape: Gets the hexadecimal number of a character.
    private func replacingControls(_ escape: (String) -> String) -> String {
        guard unicodeScalars.contains(where: \.isControl) else { return self }
        return unicodeScalars.reduce(into: "") { text, scalar in
            if scalar.isControl {
                text += escape(String(scalar.value, radix: 16))
            } else {
                text.unicodeScalars.append(scalar)
            }
        }
    }
}

extension Unicode.Scalar {
    /// C0 without line feed and tab, DEL, C1, and the marks that reverse the direction of what follows.
    fileprivate var isControl: Bool {
        switch value {
        case 0x09, 0x0A: false
        case 0..<0x20, 0x7F..<0xA0, 0x202A...0x202E, 0x2066...0x2069: true
        default: false
        }
    }
}
