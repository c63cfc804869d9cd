import Foundation
import HoldfastRuntime
import TestWorld

@testable import HoldfastDocuments

/// The blocks and the summary of a file with these bytes.
func parse(_ bytes: [UInt8], _ name: String = "file", programs: ReadingPrograms = ReadingPrograms()) async throws -> (
    [Block], DocumentParser.Summary
) {
    try await withTemporaryDirectory { directory in
        let path = directory + "/file"
        try Data(bytes).write(to: URL(filePath: path))
        var found: [Block] = []
        let parser = DocumentParser(runtime: LiveRuntime(), programs: programs)
        let summary = try await parser.parse(path, name: name) { blocks in
            found += blocks
            blocks = []
        }
        return (found, summary)
    }
}
