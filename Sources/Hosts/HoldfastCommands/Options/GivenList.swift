import Foundation

/// Names on the command line: the words themselves, and those of files and of standard input, one a line.
enum GivenList {
    static let help = "Also @FILE, or - for standard input, with one a line."

    /// A name that is given twice counts once.
    /// - Throws: `CommandFailure` if a file cannot be read, or if it is no text.
    static func words(_ arguments: [String]) throws -> [String] {
        var words: [String] = []
        for argument in arguments {
            guard let file = GivenFile.path(in: argument) else {
                words.append(argument)
                continue
            }
            words += try GivenFile.text(file).split(whereSeparator: \.isNewline)
                .map { $0.trimmingCharacters(in: .whitespaces) }.filter { !$0.isEmpty }
        }
        var seen: Set<String> = []
        return words.filter { seen.insert($0).inserted }
    }
}
