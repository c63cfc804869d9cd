import Testing

@Suite("A declaration may move to a module that is re-exported") struct MovedDeclarationTests {
    private static let type = symbol("swift.enum", ["Value"], [("keyword", "enum "), ("identifier", "Value")])
    private static let member = symbol("swift.property", ["Value", "text"], [("text", "var text: String")])
    private static let addition = symbol("swift.property", ["Queue", "name"], [("text", "var name: String")])

    private static func symbol(_ kind: String, _ path: [String], _ text: [(String, String)]) -> SymbolGraph.Symbol {
        SymbolGraph.Symbol(
            identifier: .init(precise: path.joined()), kind: .init(identifier: kind), pathComponents: path,
            declarationFragments: text.map { .init(kind: $0.0, spelling: $0.1) })
    }

    private func breaks(staying: [SymbolGraph.Symbol], exported: [SymbolGraph.Symbol]) -> [String] {
        func module(_ symbols: [SymbolGraph.Symbol]) -> [SymbolGraph] {
            [SymbolGraph(metadata: .init(generator: "test"), symbols: symbols, relationships: [])]
        }
        let present = Interface(module(staying + [Self.addition]), exporting: module(exported))
        return Interface(module([Self.type, Self.member, Self.addition])).breaks(in: present, of: "Old").map(\.name)
    }

    @Test func aTypeMovesWithOrWithoutItsMembers() {
        #expect(breaks(staying: [], exported: [Self.type, Self.member]) == [])
        #expect(breaks(staying: [Self.member], exported: [Self.type]) == [])
    }

    @Test func whatNoImportGivesIsGone() {
        #expect(breaks(staying: [], exported: []) == ["Old, enum Value"])
        #expect(breaks(staying: [], exported: [Self.type]) == ["Old, enum Value: var text: String"])
    }
}
