import Foundation

/// The first line of a script, which tells Linux what program runs it.
package enum ScriptStart {
    /// Why a file that may be executed would not start; nil if nothing speaks against it.
    package static func problem(of path: String) -> String? {
        guard let file = FileHandle(forReadingAtPath: path), let start = try? file.read(upToCount: 512) ?? Data() else {
            return nil
        }
        let line = start.prefix { $0 != UInt8(ascii: "\n") }
        if start.starts(with: "\u{FEFF}#!".utf8) { return "\(path) begins with a byte-order mark; save it without one" }
        guard start.starts(with: Array("#!".utf8)) else {
            // Programs have bytes that no text has.
            guard start.allSatisfy({ $0 >= 32 || (9...13).contains($0) }) else { return nil }
            return "\(path) needs a first line that says what runs it, such as #!/usr/bin/env python3"
        }
        let words = String(decoding: line.dropFirst(2), as: UTF8.self).split(whereSeparator: \.isWhitespace)
            .map(String.init)
        guard let program = words.first else { return nil }
        // `env` looks for the program of the next word, unless that is an option or a variable.
        let isSought = program.hasSuffix("/env") && words.count > 1 && !words[1].contains(/^-|=/)
        let names: [String] = isSought ? [program, words[1]] : [program]
        // Behind an option, the program itself gets the carriage return.
        if line.last == UInt8(ascii: "\r"), words.count == names.count {
            return "the first line of \(path) ends as on Windows, which Linux does not understand; save the file with "
                + "Unix line ends"
        }
        for name in names where (try? Executable.find(name)) == nil {
            return "the first line of \(path) names \(name), which is not here"
        }
        return nil
    }
}
