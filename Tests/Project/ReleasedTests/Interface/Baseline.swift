import Checkout
import Foundation
import Testing

/// The promises of all releases. Each has a folder in `Tests/Released`, with a text file for each area and with
/// archives of the data that it stored.
enum Baseline {
    static let root = Checkout.root
    private static let directory = root.appending(path: "Tests/Released")
    private static let corrected = directory.appending(path: "corrected.txt")

    /// The name under which `make record-release` records the present build. Nil in every other run.
    static let recording = ProcessInfo.processInfo.environment["HOLDFAST_RECORD_RELEASE"]

    /// The names of the releases, without the one that is being recorded.
    static let releases = names(in: directory).filter { $0 != corrected.lastPathComponent && $0 != recording }

    static func file(_ name: String, of release: String) -> URL {
        directory.appending(path: release).appending(path: name)
    }

    /// The releases that have a file. Older ones lack what was added later.
    static func releases(with name: String) -> [String] {
        releases.filter { FileManager.default.fileExists(atPath: file(name, of: $0).path) }
    }

    /// The areas that any release has in a folder.
    static func areas(in folder: String) -> Set<String> {
        Set(releases.flatMap { names(in: file(folder, of: $0)) }.map { String($0.prefix { $0 != "." }) })
    }

    /// Fails if `present` breaks what any release has promised in an area. Records it if a release is being recorded.
    ///
    /// - Parameters:
    ///   - reachable: All that users of the area can reach, if that is more than `present`. It is compared, but not
    ///     recorded.
    ///   - speller: The program that spelled the interface, with its version. Another one may spell it otherwise: then
    ///     a change is no break as long as the name is there.
    ///   - aliases: Other names of types, as for ``Interface/resolving(_:)``.
    ///   - serves: As for ``Interface/breaks(in:of:serves:)``.
    static func check(
        _ present: Interface, reachable: Interface? = nil, of area: String, in folder: String = ".", speller: String,
        aliases: [String: String] = [:], serves: (_ present: String, _ released: String) -> Bool = { $0 == $1 },
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let name = "\(folder)/\(area).txt"
        let head = "# \(area), in the words of \(speller)\n"
        let corrections = try Corrections(text: text(of: corrected))
        let compared = try (reachable ?? present).resolving(aliases)
        var all: [Break] = []
        var isKept = true
        for release in releases(with: name) {
            let released = try text(of: file(name, of: release))
            let breaks = try Interface(text: released).resolving(aliases).breaks(in: compared, of: area, serves: serves)
            all += breaks
            let unexplained = corrections.unexplained(breaks).filter { released.hasPrefix(head) || !$0.isRespelled }
            if unexplained.isEmpty { continue }
            isKept = false
            Issue.record(
                """
                Others rely on the release \(release):
                \(unexplained.map { "    \($0)" }.joined(separator: "\n"))
                Keep it working beside what is new. If the released result was wrong, say so in \
                Tests/Released/corrected.txt, as CONTRIBUTING.md describes it.
                """, sourceLocation: sourceLocation)
        }
        for name in corrections.idle(all, of: area) {
            Issue.record(
                "not broken: remove it from Tests/Released/corrected.txt: \(name)", sourceLocation: sourceLocation)
        }
        if isKept, let file = try fileToRecord(name) {
            try (head + present.text).write(to: file, atomically: true, encoding: .utf8)
        }
    }

    /// A file of the release that is being recorded, in a folder that exists. Nil if no release is being recorded.
    static func fileToRecord(_ name: String) throws -> URL? {
        guard let recording else { return nil }
        let file = file(name, of: recording).standardized
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        return file
    }

    private static func names(in directory: URL) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? []).sorted()
    }

    private static func text(of file: URL) throws -> String { try String(contentsOf: file, encoding: .utf8) }
}
