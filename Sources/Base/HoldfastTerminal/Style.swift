import HoldfastProcess

/// Colours and weights, on terminals that want them only.
package struct Style: Sendable, Hashable {
    private let code: String

    package static let bold = Style(code: "1")
    package static let dim = Style(code: "2")
    package static let red = Style(code: "31")
    package static let green = Style(code: "32")
    package static let yellow = Style(code: "33")
    package static let cyan = Style(code: "36")

    /// The text in this style if `palette` is on.
    package func callAsFunction(_ text: String, _ palette: Palette) -> String {
        palette.isOn && !text.isEmpty ? "\u{1B}[\(code)m\(text)\u{1B}[0m" : text
    }
}

/// Whether colours are used: on a terminal, unless NO_COLOR (https://no-color.org) or TERM=dumb speak against it.
package struct Palette: Sendable, Hashable {
    package var isOn: Bool
    /// The width of the terminal; nil elsewhere.
    package var columns: Int?

    package static let off = Palette(isOn: false)

    package init(isOn: Bool) { self.isOn = isOn }

    package init(for output: Output) {
        self.init(isTerminal: output.isTerminal, variable: Environment.variable)
        columns = output.size?.columns
    }

    package init(isTerminal: Bool, variable: (String) -> String?) {
        isOn = isTerminal && (variable("NO_COLOR") ?? "").isEmpty && variable("TERM") != "dumb"
    }
}
