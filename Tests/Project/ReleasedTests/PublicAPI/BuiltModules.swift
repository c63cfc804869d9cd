import Foundation
import HoldfastProcess

/// The modules of the build that these tests belong to.
struct BuiltModules: Sendable {
    /// Where the tests and `holdfast` were built.
    static let directory = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()

    /// The built program.
    static let holdfast = directory.appending(path: "holdfast").path

    /// Runs the built program, and returns what it prints.
    /// - Parameter status: The exit status that it must have. Nil accepts any.
    @discardableResult
    static func output(of arguments: [String], status: Int32? = 0) async throws -> String {
        var command = Command(holdfast, arguments)
        command.output = .pipe
        let child = try await ChildProcess.start(command)
        let text = String(decoding: try await child.output?.readAll(limit: 16 << 20) ?? [], as: UTF8.self)
        let end = await child.wait()
        if let status, end != .exited(status) {
            throw BuiltModulesError(description: "holdfast \(arguments.joined(separator: " ")): \(end)\n\(text)")
        }
        return text
    }

    #if arch(arm64)
        private static let architecture = "aarch64"
    #else
        private static let architecture = "x86_64"
    #endif

    private let tool: String
    private let moduleMaps: [String]

    init() throws {
        tool = try Self.find("swift-symbolgraph-extract")
        // The depth of the products depends on the build system.
        let ancestors = sequence(first: Self.directory) { $0.path == "/" ? nil : $0.deletingLastPathComponent() }
        let checkouts = ancestors.map { $0.appending(path: "checkouts") }.first { !Self.children($0).isEmpty }
        guard let checkouts else { throw BuiltModulesError(description: "\(Self.directory) is in no build folder") }
        let sources = Self.children(checkouts).map { $0.appending(path: "Sources") }
        let targets = (sources + Self.children(Baseline.root.appending(path: "Sources"))).flatMap(Self.children)
        let folders = targets + targets.map { $0.appending(path: "include") } + Self.children(Self.directory)
        // swiftbuild keeps the maps that it generates apart from the products.
        let generated = Self.children(Self.directory.appending(path: "../../Intermediates.noindex"))
            .filter { $0.lastPathComponent.hasPrefix("GeneratedModuleMaps") }
            .flatMap(Self.children).filter { $0.pathExtension == "modulemap" }
        moduleMaps = (folders.map { $0.appending(path: "module.modulemap") } + generated).map(\.path)
            .filter(FileManager.default.fileExists)
    }

    /// Beside `swift`, also where that is a link to a toolchain.
    private static func find(_ name: String) throws -> String {
        let swift = try Executable.find(Environment.variable("SWIFT") ?? "swift")
        let places = [URL(filePath: swift), URL(filePath: swift).resolvingSymlinksInPath()]
        let paths = places.map { $0.deletingLastPathComponent().appending(path: name).path }
        return try paths.first(where: FileManager.default.isExecutableFile) ?? Executable.find(name)
    }

    private static func children(_ directory: URL) -> [URL] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? []
        return names.sorted().map { directory.appending(path: $0) }
    }

    /// The public symbols of a module: its own, and what it adds to types of others.
    func graphs(of module: String, in directory: String) async throws -> [SymbolGraph] {
        let place = "\(directory)/\(module)"
        try FileManager.default.createDirectory(atPath: place, withIntermediateDirectories: true)
        let built = Self.directory
        var command = Command(tool)
        command.arguments = [
            "-module-name", module, "-I", built.path, "-I", built.appending(path: "Modules").path,
            "-module-cache-path", built.appending(path: "ModuleCache").path,
            "-target", "\(Self.architecture)-unknown-linux-gnu", "-output-dir", place,
            "-minimum-access-level", "public", "-skip-synthesized-members",
        ]
        command.arguments += moduleMaps.flatMap { ["-Xcc", "-fmodule-map-file=\($0)"] }
        command.error = .pipe
        let child = try await ChildProcess.start(command)
        let complaint = try await child.error?.readAll() ?? []
        guard await child.wait().isSuccess else {
            throw BuiltModulesError(description: "\(module): \(String(decoding: complaint, as: UTF8.self))")
        }
        return try Self.children(URL(filePath: place)).map {
            try JSONDecoder().decode(SymbolGraph.self, from: Data(contentsOf: $0))
        }
    }
}

struct BuiltModulesError: Error, CustomStringConvertible { let description: String }
