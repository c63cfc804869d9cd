import HoldfastProcess
import Synchronization

/// A block of lines that is redrawn in place on a terminal, and plain lines, one after the other, elsewhere. What the
/// terminal has no room for is cut off: only lines on the screen can be redrawn.
package final class LiveView: Sendable {
    private let output: Output
    private let isLive: Bool
    private let size: @Sendable () -> TerminalSize?
    /// How many lines of the block stand on the screen.
    private let drawn = Mutex(0)

    /// - Parameters:
    ///   - isLive: whether to redraw; by default on a terminal that can.
    ///   - size: the size of the terminal, which may change.
    package init(_ output: Output = .standard, isLive: Bool? = nil, size: (@Sendable () -> TerminalSize?)? = nil) {
        self.output = output
        self.isLive = isLive ?? (output.isTerminal && Environment.variable("TERM") != "dumb")
        self.size = size ?? { output.size }
    }

    /// Replaces the block on a terminal; elsewhere writes `plain`, if there is one.
    package func show(_ lines: [String], plain: String? = nil) throws {
        guard isLive else {
            if let plain { try output.line(plain) }
            return
        }
        var shown = lines
        if let size = size() {
            if lines.count >= size.lines {
                let room = max(0, size.lines - 2)
                shown = lines.prefix(room) + ["… and \(lines.count - room) more lines"]
            }
            shown = shown.map { $0.cut(to: size.columns) }
        }
        try drawn.withLock { drawn in
            try output.write(Self.erase(drawn) + shown.map { $0 + "\n" }.joined())
            drawn = shown.count
        }
    }

    /// Writes a line that stays, above the block.
    package func note(_ text: String) throws {
        try drawn.withLock { drawn in
            try output.write(Self.erase(drawn) + text + "\n")
            drawn = 0
        }
    }

    /// Removes the block.
    package func clear() throws {
        try drawn.withLock { drawn in
            if drawn > 0 { try output.write(Self.erase(drawn)) }
            drawn = 0
        }
    }

    /// Up to the first line of the block, and everything below removed.
    private static func erase(_ lines: Int) -> String { lines > 0 ? "\u{1B}[\(lines)A\u{1B}[J" : "" }
}
