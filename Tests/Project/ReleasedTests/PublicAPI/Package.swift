import Foundation

/// The libraries of this package.
struct Package: Sendable {
    let libraries: Set<String>
    /// The modules that come with a library's import, also by way of other modules.
    let exported: [String: Set<String>]

    /// All modules whose declarations users get with an import.
    let modules: Set<String>

    init() throws {
        let manifest = try String(contentsOf: Baseline.root.appending(path: "Package.swift"), encoding: .utf8)
        libraries = Set(manifest.matches(of: /\.library\(name: "(\w+)"/).map { String($0.output.1) })
        var known: [String: Set<String>] = [:]
        func exports(of module: String) throws -> Set<String> {
            if let modules = known[module] { return modules }
            let direct = try Self.directExports(of: module)
            let modules = try direct.union(direct.flatMap(exports))
            known[module] = modules
            return modules
        }
        for library in libraries { _ = try exports(of: library) }
        exported = known
        modules = Set(known.keys).union(try known.keys.flatMap(Self.exportedTypes).map(\.module))
    }

    /// The single types of other modules that come with a module's import.
    static func exportedTypes(of module: String) throws -> [(module: String, name: String)] {
        try sources(of: module).flatMap { $0.matches(of: /@_exported public import (?:struct|enum) (\w+)[.](\w+)/) }
            .map { (String($0.output.1), String($0.output.2)) }
    }

    private static func directExports(of module: String) throws -> Set<String> {
        let found = try sources(of: module).flatMap { $0.matches(of: /@_exported public import (\w+)\n/) }
        return Set(found.map { String($0.output.1) })
    }

    private static func sources(of module: String) throws -> [String] {
        let root = Baseline.root.appending(path: "Sources")
        let folders = try FileManager.default.contentsOfDirectory(atPath: root.path).map {
            root.appending(path: "\($0)/\(module)")
        }
        guard let folder = folders.first(where: { FileManager.default.fileExists(atPath: $0.path) }) else {
            throw BuiltModulesError(description: "no group of Sources has the module \(module)")
        }
        return try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".swift") }
            .map { try String(contentsOf: folder.appending(path: $0), encoding: .utf8) }
    }
}
