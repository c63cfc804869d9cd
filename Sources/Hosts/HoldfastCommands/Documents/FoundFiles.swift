import Foundation
import HoldfastProcess

/// The files that paths of files and folders stand for.
struct FoundFiles {
    private(set) var files: [String] = []
    /// Links that lead out of the given folder. Following them could send any file of the user to a model.
    private(set) var foreignLinks: [String] = []
    private(set) var unreadable: [(folder: String, reason: String)] = []
    /// Paths without links, so that no file counts twice and no cycle is followed.
    private var seen: Set<String>

    init(_ paths: [String], besides library: String) throws(CommandFailure) {
        seen = [Self.resolved(library)]
        for path in paths {
            let name = LibraryOptions.name(of: path)
            guard !path.isEmpty, FileManager.default.fileExists(atPath: name) else {
                throw CommandFailure("there is no file \(path)", code: .usage)
            }
            if Self.type(of: name) == S_IFDIR { search(name) } else { files.append(name) }
        }
    }

    private mutating func search(_ folder: String) {
        let root = Self.resolved(folder)
        // Links come last, so that a file keeps its own name.
        var (plain, links): ([String], [String]) = ([folder], [])
        while let path = plain.popLast() ?? links.popLast() {
            guard seen.insert(Self.resolved(path)).inserted else { continue }
            let type = Self.type(of: path)
            if type == S_IFREG { files.append(path) }
            guard type == S_IFDIR else { continue }
            for entry in entries(of: path).sorted(by: >) {
                var status: stat = stat()
                // Foundation has replaced the bytes of such a name.
                if entry.contains("\u{FFFD}"), lstat(entry, &status) != 0 {
                    unreadable.append((entry, "its name is not UTF-8: rename it, for example with convmv"))
                } else if (try? FileManager.default.destinationOfSymbolicLink(atPath: entry)) == nil {
                    plain.append(entry)
                } else if !FileManager.default.fileExists(atPath: entry) {
                    // A broken link has no text that could be missed.
                    continue
                } else if (Self.resolved(entry) + "/").hasPrefix(root + "/") {
                    links.append(entry)
                } else {
                    foreignLinks.append(entry)
                }
            }
        }
    }

    private mutating func entries(of folder: String) -> [String] {
        do {
            return try FileManager.default.contentsOfDirectory(atPath: folder)
                .filter { !$0.hasPrefix(".") && !Self.isLeftBehind($0) }.map { "\(folder)/\($0)" }
        } catch {
            unreadable.append((folder, error.systemReason))
            return []
        }
    }

    private static func resolved(_ path: String) -> String { URL(filePath: path).resolvingSymlinksInPath().path }

    /// The type of what the path leads to. If that is unknown it counts as a file, whose reader then names the cause.
    private static func type(of path: String) -> mode_t {
        var status = stat()
        return stat(path, &status) == 0 ? status.st_mode & S_IFMT : S_IFREG
    }

    /// Backups of editors, what Office keeps beside an open document, and what Windows keeps in folders.
    private static func isLeftBehind(_ name: String) -> Bool {
        name.hasSuffix("~") || name.hasPrefix("~$") || ["thumbs.db", "desktop.ini"].contains(name.lowercased())
    }
}
