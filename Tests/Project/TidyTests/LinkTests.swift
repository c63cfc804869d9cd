import Foundation
import Testing

@Suite("The manual's links")
struct LinkTests {
    @Test func everyLinkLeadsToAFileAndAHeading() throws {
        let guides = try FileManager.default.subpathsOfDirectory(atPath: Repository.root.appending(path: "docs").path)
        let pages = guides.filter { $0.hasSuffix(".md") }.map { "docs/\($0)" }
        #expect(pages.count > 5, "the walk found no pages")
        for page in ["README.md", "CONTRIBUTING.md", "CHANGELOG.md"] + pages {
            let broken = try Self.brokenLinks(in: Repository.root.appending(path: page))
            #expect(broken == [], "in \(page)")
        }
    }

    @Test func brokenLinksAreFound() throws {
        let page = FileManager.default.temporaryDirectory.appending(path: "holdfast-links-\(UUID()).md")
        defer { try? FileManager.default.removeItem(at: page) }
        let text = """
            ## Python's `rq`, again
            [a](#pythons-rq-again) [b](#comment) [c](no-such-page.md) [d](https://example.com/#x) `f[0](x)`
            ```
            # comment
            ```
            """
        try text.write(to: page, atomically: true, encoding: .utf8)
        #expect(try Self.brokenLinks(in: page) == ["#comment", "no-such-page.md"])
    }

    private static func brokenLinks(in page: URL) throws -> [String] {
        let links = try prose(of: page).replacing(/`[^`]*`/, with: "").matches(of: /\]\(([^)\s]+)\)/)
        return try links.map { String($0.output.1) }.filter { link in
            if link.contains(":") { return false }
            let parts = link.components(separatedBy: "#")
            let file = parts[0].isEmpty ? page : page.deletingLastPathComponent().appending(path: parts[0])
            guard FileManager.default.fileExists(atPath: file.path) else { return true }
            guard parts.count > 1, file.pathExtension == "md" else { return false }
            return try !anchors(of: file).contains(parts[1])
        }
    }

    /// The headings as GitHub names them in links.
    private static func anchors(of page: URL) throws -> [String] {
        try prose(of: page).split(separator: "\n").filter { $0.hasPrefix("#") }.map { heading in
            let title = heading.drop { $0 == "#" || $0 == " " }.lowercased()
            return title.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.replacing(" ", with: "-")
        }
    }

    /// The page without its blocks of code.
    private static func prose(of page: URL) throws -> String {
        let pieces = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "```")
        return pieces.enumerated().filter { $0.offset.isMultiple(of: 2) }.map(\.element).joined()
    }
}
