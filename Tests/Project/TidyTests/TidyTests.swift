import Foundation
import Testing

/// The style guide as a test.
@Suite("The sources are tidy")
struct TidyTests {
    static let rules: [Rule] = [
        .lineLength, .fileLength, .whiteSpace, .leftover, .trap, .seam, .script, .imports, .socket, .partition,
        .runKey, .processState,
    ]

    @Test(arguments: rules.map(\.name))
    func rule(_ name: String) throws {
        let rule = try #require(Self.rules.first { $0.name == name })
        let files = try Repository.sources()
        #expect(files.count > 5, "the walk found no sources")
        let findings = files.flatMap(rule.findings)
        #expect(findings.isEmpty, "\(findings.map(\.description).joined(separator: "\n"))")
    }

    /// Git for Windows writes the path of a link's target in its place.
    @Test func noSymbolicLinkIsCommitted() throws {
        let links = try (Repository.trackedPaths() ?? []).filter { path in
            let path = Repository.root.appending(path: path).path
            return (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) != nil
        }
        #expect(links.isEmpty, "replace these links with copies, and list those in copiesAreEqual: \(links)")
    }

    /// SwiftPM embeds only files of a target's own folder, and the Python package must be whole without the rest.
    @Test(arguments: [
        ("Sources/Hosts/HoldfastCommands/VERSION", "clients/python/src/holdfast_agents/VERSION"),
        ("clients/python/src/holdfast_agents/postgres/holdfast.sql", "Sources/Runs/HoldfastTransactions/holdfast.sql"),
        ("clients/python/src/holdfast_agents/testing/adapter.py", "chaos/adapters/protocol.py"),
    ])
    func copiesAreEqual(original: String, copy: String) throws {
        let contents = try [original, copy].map { try Data(contentsOf: Repository.root.appending(path: $0)) }
        #expect(Set(contents).count == 1, "change the first file, and then run: cp \(original) \(copy)")
    }

    @Test func noBuildOutputIsCommitted() throws {
        guard let tracked = try Repository.trackedPaths() else { return }
        let output = tracked.filter(Repository.isOutput)
        #expect(output.isEmpty, "committed: \(output.joined(separator: ", "))")
    }
}
