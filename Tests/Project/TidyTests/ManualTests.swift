import Foundation
import Testing

/// `make docs` checks that the navigation in mkdocs.yml has every page.
@Suite("The manual's pages")
struct ManualTests {
    private static let docs: URL = Repository.root.appending(path: "docs")

    @Test func theIndexLinksEveryPage() throws {
        let index = try String(contentsOf: Self.docs.appending(path: "README.md"), encoding: .utf8)
        let files: [String] = try FileManager.default.subpathsOfDirectory(atPath: Self.docs.path)
        let pages: [String] = files.filter { $0.hasSuffix(".md") && $0 != "README.md" }
        #expect(pages.count > 5, "the walk found no pages")
        let missing: [String] = pages.filter { !index.contains("](\($0))") }
        #expect(missing == [], "link these in docs/README.md")
    }

    @Test(arguments: ["Sources", "clients/python/src", "scripts", "packaging"])
    func everyPageThatCodeNamesExists(_ folder: String) throws {
        let top: URL = Repository.root.appending(path: folder)
        for name in try FileManager.default.subpathsOfDirectory(atPath: top.path) {
            // Folders and compiled files are no text.
            guard let text = try? String(contentsOf: top.appending(path: name), encoding: .utf8) else { continue }
            #expect(Self.missingPages(namedIn: text) == [], "in \(folder)/\(name)")
        }
    }

    @Test func missingPagesAreFound() {
        let text: String = """
            docs/gone.md, and see docs/concepts.md. `docs/model/gone.pml`
            https://example.com/docs/other.md ./docs/report.md
            """
        #expect(Self.missingPages(namedIn: text) == ["docs/gone.md", "docs/model/gone.pml"])
    }

    private static func missingPages(namedIn text: String) -> [String] {
        // Regular expressions are slow, and few lines name a page.
        let lines: [String] = text.components(separatedBy: "\n").filter { $0.contains("docs/") }
        let matches = lines.flatMap { $0.matches(of: /(?:^|[^\w.\/-])(docs\/[\w.\/-]+\.(?:md|pml|json|sh))/) }
        return matches.map { String($0.output.1) }.filter { path in
            !FileManager.default.fileExists(atPath: Repository.root.appending(path: path).path)
        }
    }
}
