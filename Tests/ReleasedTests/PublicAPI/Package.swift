import Foundation

/// The libraries of this package.
struct Package: Sendable {
    let libraries: Set<String>
    /// The modules that come with a library's import, also by way of other modules.
    let exported: [String: Set<String>]

    /// All modules whose declarations users get with an import.
    var modules: Set<String> { libraries.union(exported.values.joined()) }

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
    }

    private static func directExports(of module: String) throws -> Set<String> {
        let sources = Baseline.root.appending(path: "Sources/\(module)")
        let names = try FileManager.default.subpathsOfDirectory(atPath: sources.path).filter { $0.hasSuffix(".swift") }
        return try Set(
            names.flatMap { name in
                try String(contentsOf: sources.appending(path: name), encoding: .utf8)
                    .matches(of: /@_exported public import (\w+)/).map { String($0.output.1) }
            })
    }
}
