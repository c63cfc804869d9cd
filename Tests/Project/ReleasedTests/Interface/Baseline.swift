import Checkout
import Foundation
import Testing

/// The promises in `Tests/Released`: the interface of the last release, and a folder with the data of each release.
enum Baseline {
    static let root = Checkout.root
    private static let directory = root.appending(path: "Tests/Released")
    /// The folder with a text file for each area of the last release.
    static let interface = directory.appending(path: "Interface")

    /// The name under which `make record-release` records the present build. Nil in every other run.
    static let recording = ProcessInfo.processInfo.environment["HOLDFAST_RECORD_RELEASE"]

    static func file(_ name: String, of release: String) -> URL {
        directory.appending(path: release).appending(path: name)
    }

    /// The releases that have a file, without the one that is being recorded. Older ones lack what was added later.
    static func releases(with name: String) -> [String] {
        names(in: directory).filter {
            $0 != recording && FileManager.default.fileExists(atPath: file(name, of: $0).path)
        }
    }

    /// The areas that the last release has in a folder.
    static func areas(in folder: String) -> Set<String> {
        Set(names(in: interface.appending(path: folder)).map { String($0.prefix { $0 != "." }) })
    }

    /// Fails if `present` breaks what the last release has promised in an area, unless the changelog has an upgrade
    /// step for that. Records it if a release is being recorded.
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
        let file = interface.appending(path: "\(folder)/\(area).txt").standardized
        let head = "# \(area), in the words of \(speller)\n"
        let release = try text(of: interface.appending(path: "VERSION")).trimmingCharacters(in: .newlines)
        let steps = UpgradeSteps(changelog: try text(of: root.appending(path: "CHANGELOG.md")), from: release)
        let released = areas(in: folder).contains(area) ? try text(of: file) : ""
        let breaks = try Interface(text: released).resolving(aliases)
            .breaks(in: (reachable ?? present).resolving(aliases), of: area, serves: serves)
        let unexplained = steps.unexplained(breaks).filter { released.hasPrefix(head) || !$0.isRespelled }
        for name in steps.idle(breaks, of: area) {
            Issue.record("not broken: remove it from CHANGELOG.md: \(name)", sourceLocation: sourceLocation)
        }
        if !unexplained.isEmpty {
            Issue.record(
                """
                Programs for \(release) rely on this:
                \(unexplained.map { "    \($0)" }.joined(separator: "\n"))
                If users gain from the break, give it an upgrade step in CHANGELOG.md, as CONTRIBUTING.md describes it.
                """, sourceLocation: sourceLocation)
        } else if recording != nil {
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
