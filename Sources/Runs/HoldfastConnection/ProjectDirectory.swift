import Foundation
import Glibc
import HoldfastProcess
import HoldfastRuntime

/// Finds the directory of a project's local cluster, so that a program continues the same runs wherever it is started.
package enum ProjectDirectory {
    package static let name: String = ".holdfast"
    /// The files that mark the root of a project.
    private static let roots: [String] = [".git", "pyproject.toml", "Package.swift"]

    /// The nearest folder, at or above a start, that has a cluster or is the root of a project.
    private struct Search {
        /// The start itself if there is no such folder.
        let folder: URL
        let isProject: Bool
        /// The folders in which a cluster would have been found.
        let visited: [URL]

        var path: String { folder.appending(path: name).path }
        var hasCluster: Bool { exists("\(name)/cluster.json", in: folder) }

        init(from start: URL, home: String?) {
            var visited = [start]
            while let folder = visited.last {
                if (roots + ["\(name)/cluster.json"]).contains(where: { exists($0, in: folder) }) {
                    (self.folder, isProject, self.visited) = (folder, true, visited)
                    return
                }
                let above = folder.deletingLastPathComponent()
                // Unrelated projects share these folders, and other users may put a cluster into some of them.
                guard ![folder.path, above.path].contains("/"), above.path != home,
                    isPrivate(above.path, to: start.path)
                else { break }
                visited.append(above)
            }
            (folder, isProject, self.visited) = (start, false, visited)
        }
    }

    package static var ofWorkingDirectory: String {
        find(from: FileManager.default.currentDirectoryPath, home: Environment.variable("HOME"))
    }

    /// The directory for this process; see ``find(from:program:home:)``.
    package static func of(program: String?) throws(SettingsError) -> String {
        try find(from: FileManager.default.currentDirectoryPath, program: program, home: Environment.variable("HOME"))
    }

    /// The nearest cluster in `start` or above it, within the project. Without one, the place for a new cluster: the
    /// project's root, or `start` if it belongs to no project.
    /// - Returns: A relative path if the directory is in `start` itself.
    package static func find(from start: String, home: String?) -> String {
        guard start.hasPrefix("/") else { return name }
        let here = Search(from: URL(filePath: start), home: home)
        return here.folder.path == URL(filePath: start).path ? name : here.path
    }

    /// The cluster of the program's project or of the working directory's. Without one, the place for a new cluster,
    /// from which the same program will find it again.
    /// - Parameter program: The program's file, or a folder of agent files.
    /// - Throws: ``SettingsError`` if the working directory has a cluster, and the program belongs to another project.
    package static func find(from start: String, program: String?, home: String?) throws(SettingsError) -> String {
        let local = find(from: start, home: home)
        guard start.hasPrefix("/"), let folder = program.flatMap({ folder(of: $0, from: start) }) else { return local }
        let here = Search(from: URL(filePath: start), home: home)
        let own = Search(from: folder, home: home)
        if resolved(own.path) == resolved(here.path) { return local }
        if here.hasCluster {
            // A program may serve the projects inside its own, as long as it has no cluster itself.
            let isInside = resolved(here.folder.path).hasPrefix(own.folder.path + "/")
            guard own.hasCluster || own.isProject && !isInside else { return local }
            throw SettingsError(
                "the working directory has the store in '\(here.path)', but the program belongs to the project in "
                    + "'\(own.folder.path)', and two stores would repeat each other's work. Choose one with "
                    + "HOLDFAST_DIR=\(here.path.shellWord) or HOLDFAST_DIR=\(own.path.shellWord)", isUsage: true)
        }
        if own.isProject { return own.path }
        let isFoundFromProgram = own.visited.contains { $0.path == here.folder.path }
        return isFoundFromProgram || access(own.folder.path, W_OK) != 0 ? local : own.path
    }

    /// The file that decides a program's store: its main file, unless only the code that uses Holdfast has a project.
    /// That is so for an installed application, and under a script that only starts the application.
    package static func program(main: String?, importer: String?, home: String?) -> String? {
        func search(_ file: String?) -> Search? {
            file.flatMap { folder(of: $0, from: "/") }.map { Search(from: $0, home: home) }
        }
        guard search(main)?.isProject != true, let found = search(importer) else { return main }
        // A repository is not enough, because pyenv keeps the packages of all projects in one.
        return found.hasCluster || exists("pyproject.toml", in: found.folder) ? importer : main
    }

    /// Nil if there is no such program, or if other users could put a cluster beside it.
    private static func folder(of program: String, from start: String) -> URL? {
        let path = resolved(program.hasPrefix("/") ? program : "\(start)/\(program)")
        var isFolder: ObjCBool = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) else { return nil }
        let folder = isFolder.boolValue ? URL(filePath: path) : URL(filePath: path).deletingLastPathComponent()
        return isPrivate(folder.path, to: path) ? folder : nil
    }

    private static func resolved(_ path: String) -> String { URL(filePath: path).resolvingSymlinksInPath().path }

    private static func exists(_ path: String, in folder: URL) -> Bool {
        FileManager.default.fileExists(atPath: folder.appending(path: path).path)
    }

    /// Whether only this user or the owner of `start` may write there. They may differ in a container.
    private static func isPrivate(_ folder: String, to start: String) -> Bool {
        var (status, own): (stat, stat) = (stat(), stat())
        guard stat(folder, &status) == 0, stat(start, &own) == 0 else { return false }
        return [getuid(), own.st_uid].contains(status.st_uid) && status.st_mode & S_IWOTH == 0
    }
}
