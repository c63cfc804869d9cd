import Foundation
import TestWorld
import Testing

/// What a reader sees who pastes all `sh` blocks of a page into one shell, in an empty directory.
struct PageSession {
    /// Standard output and standard error together.
    let output: String
    /// The exit statuses of the commands that failed, in order.
    let failures: [Int]
    /// The lines of the page's `text` blocks that were not printed, or not in the page's order.
    let missingLines: [String]

    init(page path: String) async throws {
        let page = try String(contentsOfFile: "\(Verified.repository)/\(path)", encoding: .utf8)
        let programs = URL(filePath: CommandLineTests.path).deletingLastPathComponent().path
        // The page stops its own processes. The first trap does so if the page fails halfway.
        let script = """
            exec 2>&1 </dev/null
            PATH='\(programs)':$PATH
            unset HOLDFAST_DIR HOLDFAST_NODES HOLDFAST_STORE HOLDFAST_EMBEDDED
            trap 'kill -9 $(jobs -pr) 2>/dev/null || :; holdfast cluster down --quiet || :' EXIT
            trap 'echo "failed with $?"' ERR
            \(Self.blocks("sh", of: page).joined())
            """
        output = try await withTemporaryDirectory { directory in
            try await Invocation.run(["240", "bash", "-c", script], in: directory, program: "timeout").output
        }
        failures = output.matches(of: /failed with (\d+)\n/).compactMap { Int($0.output.1) }
        let shown = Self.blocks("text", of: page).joined().split(separator: "\n")
        try #require(!shown.isEmpty, "\(path) shows no output")
        missingLines = Self.missing(shown, in: output)
    }

    private static func blocks(_ language: String, of page: String) -> [String] {
        page.components(separatedBy: "```\(language)\n").dropFirst().map { $0.components(separatedBy: "```")[0] }
    }

    /// An ellipsis in a line stands for any text.
    private static func missing(_ lines: [Substring], in output: String) -> [String] {
        var rest = output[...]
        var missing: [String] = []
        for line in lines {
            let isPrinted = line.split(separator: "…").allSatisfy { piece in
                guard let found = rest.range(of: piece) else { return false }
                rest = rest[found.upperBound...]
                return true
            }
            if !isPrinted { missing.append(String(line)) }
        }
        return missing
    }
}
