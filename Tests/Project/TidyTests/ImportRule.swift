import Foundation

extension Rule {
    /// A module imports what Package.swift lists as its dependencies. A build alone does not notice a missing entry if
    /// another target has built that module before.
    static let imports = Rule(name: "imports") { file in
        guard file.isSwift, let module = file.module else { return [] }
        guard let allowed = dependencies[module] else { return [(1, "Package.swift has no target \(module)")] }
        return file.lines.enumerated().compactMap { index, line in
            guard let imported = importedModule(line), isOurs(imported), imported != module else { return nil }
            if allowed.contains(imported) { return nil }
            return (index + 1, "\(module) may not import \(imported): Package.swift does not list it as a dependency")
        }
    }

    /// The names that stand in each target's declaration in Package.swift, by the target's own name.
    static let dependencies: [String: Set<String>] = {
        let path = Repository.root.appending(path: "Package.swift")
        guard let manifest = try? String(contentsOf: path, encoding: .utf8) else { return [:] }
        var found: [String: Set<String>] = [:]
        for start in manifest.matches(of: /(module|program|\.target)\(\s*(name: )?"/) {
            var depth = 0
            let declaration = manifest[start.range.lowerBound...].prefix { character in
                if character == "(" { depth += 1 }
                if character == ")" { depth -= 1 }
                return character != ")" || depth > 0
            }
            let names = declaration.matches(of: /"([^"]*)"/).map { String($0.output.1) }
            if let name = names.first { found[name] = Set(names.dropFirst()) }
        }
        return found
    }()

    private static func isOurs(_ module: String) -> Bool {
        module.lowercased().hasPrefix("holdfast") || module.hasPrefix("C") && dependencies[module] != nil
    }

    /// The module of an import declaration, whatever its access level, attributes or kind.
    private static func importedModule(_ line: Substring) -> String? {
        var words = line.split(separator: " ")[...]
        let modifiers: Set<Substring> = ["public", "package", "internal", "fileprivate", "private"]
        while let first = words.first, first.hasPrefix("@") || modifiers.contains(first) { words.removeFirst() }
        guard words.popFirst() == "import", let first = words.first else { return nil }
        let kinds: Set<Substring> = ["struct", "class", "enum", "protocol", "func", "var", "let", "typealias"]
        let path = kinds.contains(first) ? words.dropFirst().first : first
        return path?.split(separator: ".").first.map(String.init)
    }
}
