/// A piece of Lua, with ``LuaNames`` in its text. Scripts and other fragments include it by interpolation.
package struct LuaFragment: Sendable {
    /// The variables and functions that must be defined before it. `FragmentTests` compares this with its code.
    package let needs: [String]
    /// The variables and functions that its own text defines for the code behind it.
    package let defines: [String]
    /// The file and the line of its declaration.
    package let place: String
    /// The code that the server gets.
    package let source: String
    package let text: LuaText
    let names: LuaNames
    /// The lists that it declares with `$list`. The code behind it can use them.
    package let lists: LuaNames

    /// - Parameters:
    ///   - needs: Names, separated by white space.
    ///   - defines: Names, separated by white space.
    package init(
        needs: String = "", defines: String = "", names: LuaNames = .none, file: String = #fileID, line: Int = #line,
        _ text: LuaText
    ) {
        self.needs = needs.split(whereSeparator: \.isWhitespace).map(String.init)
        self.defines = defines.split(whereSeparator: \.isWhitespace).map(String.init)
        self.text = text
        self.names = names
        place = "\(file):\(line)"
        var expander = LuaExpander(names)
        do { source = try expander.expand(text) } catch {
            // The text is a constant of ours, and a test assembles each one.
            preconditionFailure("\(file):\(line): \(error.description)")
        }
        lists = expander.lists
    }
}

/// Lua as it is written: its own text, and the fragments that it includes.
package struct LuaText: Sendable, ExpressibleByStringInterpolation, StringInterpolationProtocol {
    package enum Piece: Sendable {
        case code(String)
        case fragment(LuaFragment)
    }

    package private(set) var pieces: [Piece] = []

    package init(stringLiteral code: String) { appendLiteral(code) }

    package init(stringInterpolation text: LuaText) { self = text }

    package init(literalCapacity: Int, interpolationCount: Int) {}

    /// The fragments, one after the other.
    package init(_ fragments: [LuaFragment]) { pieces = fragments.map { .fragment($0) } }

    package mutating func appendLiteral(_ code: String) {
        guard case .code(let before) = pieces.last else { return pieces.append(.code(code)) }
        pieces[pieces.count - 1] = .code(before + code)
    }

    package mutating func appendInterpolation(_ code: String) { appendLiteral(code) }

    package mutating func appendInterpolation(_ number: some BinaryInteger) { appendLiteral("\(number)") }

    package mutating func appendInterpolation(_ fragment: LuaFragment) { pieces.append(.fragment(fragment)) }

    package mutating func appendInterpolation(_ text: LuaText) { pieces += text.pieces }

    package static func + (left: LuaText, right: LuaText) -> LuaText { "\(left)\(right)" }

    package static func + (fragments: [LuaFragment], text: LuaText) -> LuaText { LuaText(fragments) + text }
}
