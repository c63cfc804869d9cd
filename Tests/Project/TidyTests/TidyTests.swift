import Testing

/// The style guide as a test.
@Suite("The sources are tidy")
struct TidyTests {
    static let rules: [Rule] = [
        .lineLength, .fileLength, .whiteSpace, .leftover, .trap, .seam, .script, .imports, .socket, .partition,
        .runKey,
    ]

    @Test(arguments: rules.map(\.name))
    func rule(_ name: String) throws {
        let rule = try #require(Self.rules.first { $0.name == name })
        let files = try Repository.sources()
        #expect(files.count > 5, "the walk found no sources")
        let findings = files.flatMap(rule.findings)
        #expect(findings.isEmpty, "\(findings.map(\.description).joined(separator: "\n"))")
    }

    @Test func noModuleIsTooLarge() throws {
        let sizes = try Repository.sources().filter(\.isSwift).compactMap { file in
            file.module.map { ($0, file.lines.count) }
        }
        let large = Dictionary(sizes, uniquingKeysWith: +).filter { $0.value > 14_000 }
        #expect(!sizes.isEmpty && large.isEmpty, "split these modules: \(large)")
    }

    @Test func noBuildOutputIsCommitted() throws {
        guard let tracked = try Repository.trackedPaths() else { return }
        let output = tracked.filter(Repository.isOutput)
        #expect(output.isEmpty, "committed: \(output.joined(separator: ", "))")
    }
}
