import Foundation
import HoldfastAgentFiles
import TestWorld
import Testing

/// The present build beside the interface of the last release.
@Suite("What is released stays usable") struct ReleasedInterfaceTests {
    @Test func publicDeclarations() async throws {
        let package = try Package()
        let modules = try BuiltModules()
        try await withTemporaryDirectory { directory in
            var graphs: [String: [SymbolGraph]] = [:]
            for module in package.modules { graphs[module] = try await modules.graphs(of: module, in: directory) }
            let aliases = Array(graphs.values.joined()).aliases
            var present: [String: Interface] = [:]
            var reachable: [String: Interface] = [:]
            for area in package.modules.union(Baseline.areas(in: "API")).sorted() {
                var own = graphs[area] ?? []
                for type in own.isEmpty ? [] : try Package.exportedTypes(of: area) {
                    for var graph in graphs[type.module] ?? [] {
                        graph.symbols.removeAll { $0.pathComponents.first != type.name }
                        let kept = Set(graph.symbols.map(\.identifier.precise))
                        graph.relationships.removeAll { !kept.contains($0.source) }
                        own.append(graph)
                    }
                }
                let exported = package.exported[area] ?? []
                present[area] = Interface(own)
                reachable[area] = Interface(own, exporting: exported.flatMap { graphs[$0] ?? [] })
                if package.libraries.contains(area) {
                    present[area]?.add(exported, at: "import \(area)")
                    reachable[area]?.add(exported, at: "import \(area)")
                }
            }
            // Only a recording needs the present manual, because the snapshot has only what its own manual showed.
            let promised = Baseline.recording == nil ? present : try Manual(in: Baseline.root).shown(present)
            let compiler = graphs.values.joined().first?.metadata.compiler ?? "nobody"
            for (area, interface) in promised {
                try Baseline.check(
                    interface, reachable: reachable[area], of: area, in: "API", speller: compiler, aliases: aliases,
                    serves: Declaration.serves)
            }
        }
    }

    @Test func commandLine() async throws {
        let text = try await BuiltModules.output(of: ["--experimental-dump-help"])
        var present = Interface(try JSONDecoder().decode(HelpDump.self, from: Data(text.utf8)))
        try present.addSurroundings(of: Baseline.root, help: text)
        try Baseline.check(present, of: "command-line", speller: "holdfast")
    }

    @Test func agentFiles() throws {
        try Baseline.check(
            Interface(agentFiles: AgentFile.schema), of: "agent-files", speller: "holdfast", serves: Bound.serves)
    }
}
