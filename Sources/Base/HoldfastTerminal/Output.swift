import Foundation

/// The reader of our output has gone: nothing is left to say.
package struct ClosedOutput: Error { package init() {} }

/// The output cannot be written, for example because the disk is full.
package struct OutputFailure: Error, CustomStringConvertible {
    package let description: String
}

package struct TerminalSize: Sendable {
    package var lines: Int
    package var columns: Int

    package init(lines: Int, columns: Int) { (self.lines, self.columns) = (lines, columns) }
}

/// Standard output or standard error.
package struct Output: Sendable {
    package static let standard = Output(descriptor: STDOUT_FILENO)
    package static let error = Output(descriptor: STDERR_FILENO)

    /// Standard output of a command that only prints, and would never end by itself.
    package static let endless = Output(descriptor: STDOUT_FILENO, endsWithReader: true)

    package let descriptor: Int32
    /// Otherwise the text is dropped once the reader has gone, as after `| head`: the command finishes its work, and
    /// its exit status stays true.
    package let endsWithReader: Bool

    package init(descriptor: Int32, endsWithReader: Bool = false) {
        self.descriptor = descriptor
        self.endsWithReader = endsWithReader
    }

    /// Whether a person reads it.
    package var isTerminal: Bool { isatty(descriptor) == 1 }

    /// A result as it is for programs, and without control characters for a person.
    package func shown(_ result: String) -> String { isTerminal ? result.visible : result }

    /// The size of the terminal; nil if that is unknown.
    package var size: TerminalSize? {
        var size = winsize()
        guard ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_row > 0, size.ws_col > 0 else { return nil }
        return TerminalSize(lines: Int(size.ws_row), columns: Int(size.ws_col))
    }

    /// Whether this is, or was, a terminal. One that was closed answers EIO, as a broken disk does.
    private var isDevice: Bool {
        var status = stat()
        return fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFCHR
    }

    /// Writes text and a line feed, at once and as one write where it fits.
    ///
    /// - Throws: `OutputFailure` if the disk is full. With ``endsWithReader``, `ClosedOutput`; let it pass.
    package func line(_ text: String = "") throws { try write(text + "\n") }

    package func write(_ text: String) throws {
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Foundation.write(descriptor, $0.baseAddress, $0.count) }
            if count > 0 {
                rest = rest.dropFirst(count)
            } else if errno == EAGAIN {
                var ready = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = poll(&ready, 1, -1)
            } else if errno == EPIPE || errno == EBADF || (errno == EIO && isDevice) {
                if endsWithReader { throw ClosedOutput() }
                return
            } else if errno != EINTR {
                throw OutputFailure(description: "the output cannot be written: \(String(cString: strerror(errno)))")
            }
        }
    }

    /// Writes a value as JSON on one line, with its keys in order.
    package func jsonLine(_ value: some Encodable) throws { try line(try Self.compact(value)) }

    package static func compact(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self).visibleJSON
    }

    /// Writes a value as indented JSON with its keys in order.
    package func json(_ value: some Encodable) throws { try line(try Self.indented(value)) }

    /// Writes the same as ``json(_:)`` for an object with a list that is too long to be encoded as a whole.
    /// - Parameters:
    ///   - name: The list's name. It must be in order between those of the other members.
    ///   - before: The members in front of the list, by name.
    ///   - after: The members behind it.
    package func json<Element>(
        _ name: String, _ list: some Collection<Element>, before: KeyValuePairs<String, any Encodable>,
        after: KeyValuePairs<String, any Encodable>, _ encoded: (Element) -> some Encodable
    ) throws {
        func member(_ name: String, _ value: any Encodable) throws -> String {
            try "  \"\(name)\" : " + Self.indented(value).replacing("\n", with: "\n  ")
        }
        try write("{\n" + before.map { try member($0, $1) + ",\n" }.joined() + "  \"\(name)\" : [")
        var text = ""
        for (index, element) in list.enumerated() {
            text += index == 0 ? "\n    " : ",\n    "
            text += try Self.indented(encoded(element)).replacing("\n", with: "\n    ")
            guard text.utf8.count > 1 << 16 else { continue }
            try write(text)
            text = ""
        }
        try line(text + "\n  ]" + after.map { try ",\n" + member($0, $1) }.joined() + "\n}")
    }

    private static func indented(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self).visibleJSON
    }
}
