import Foundation

/// The order of the paragraphs in `holdfast --help`.
///
/// ArgumentParser prints a command's discussion before its subcommands, and has no setting for that. The discussion
/// stays in the configuration all the same, because the manual page is made from it.
enum HelpOrder {
    /// Moves the discussion of the program's own help to the end. Any other text stays as it is.
    static func commandsFirst(in help: String) -> String {
        let paragraphs: [String] = help.trimmingCharacters(in: .newlines).components(separatedBy: "\n\n")
        guard let usage = paragraphs.firstIndex(of: "USAGE: holdfast <subcommand>"), usage > 1 else { return help }
        var ordered: [String] = [paragraphs[0]]
        ordered.append(contentsOf: paragraphs[usage...])
        ordered.append(contentsOf: paragraphs[1..<usage])
        return ordered.joined(separator: "\n\n")
    }
}
