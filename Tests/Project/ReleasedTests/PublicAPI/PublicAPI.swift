import Foundation

extension [SymbolGraph] {
    /// The types that have a second name, by that name.
    var aliases: [String: String] {
        let symbols = flatMap(\.symbols).filter { $0.kind.identifier == "swift.typealias" }
        let pairs = symbols.compactMap { symbol -> (String, String)? in
            let type = symbol.declaration.split(separator: " = ").last ?? ""
            return type.wholeMatch(of: /[\w.]+/).map { _ in (symbol.path, String(type)) }
        }
        return Dictionary(pairs) { first, _ in first }
    }
}

extension Interface {
    /// The public declarations of a module: types are places, their members are lines.
    ///
    /// Requirements of a protocol are demands unless they have a default. So are the cases of an enum, for users switch
    /// over all of them, unless its comment tells them to "switch with a default".
    init(_ graphs: [SymbolGraph]) {
        for graph in graphs { add(graph) }
    }

    /// All that an import gives: the declarations of the module, and of those that it re-exports. A declaration may
    /// move between them.
    init(_ graphs: [SymbolGraph], exporting others: [SymbolGraph]) {
        self.init(graphs + others)
        guard var whole = others.first else { return }
        // A member that stays behind as an extension still belongs to the type that has moved.
        whole.symbols = (graphs + others).flatMap(\.symbols)
        whole.relationships = (graphs + others).flatMap(\.relationships)
        add(whole)
    }

    private mutating func add(_ graph: SymbolGraph) {
        let symbols = graph.symbols.filter {
            $0.availability?.contains { $0.isUnconditionallyUnavailable == true } != true
        }
        let types = symbols.filter(\.isType)
        let names = Dictionary(types.map { ($0.identifier.precise, $0.path) }) { first, _ in first }
        let places = Dictionary(types.map { ($0.path, $0.place) }) { first, _ in first }
        let growing = Set(types.filter(\.mayGrow).map(\.path))
        let defaults = Set(graph.relationships.filter { $0.kind == "defaultImplementationOf" }.map(\.target))
        let demands = Set(graph.relationships.filter { $0.kind == "requirementOf" }.map(\.source))
            .subtracting(defaults)

        for type in types { add([], at: type.place) }
        for symbol in symbols where !symbol.isType {
            let parent = symbol.pathComponents.dropLast().joined(separator: ".")
            let isCase = symbol.kind.identifier == "swift.enum.case" && !growing.contains(parent)
            let isDemand = isCase || demands.contains(symbol.identifier.precise)
            let place = parent.isEmpty ? "everywhere" : places[parent] ?? "extension \(parent)"
            add((isDemand ? Self.demand : "") + symbol.declaration, at: place)
        }
        for relationship in graph.relationships where relationship.kind == "conformsTo" {
            let fallback = relationship.targetFallback?.split(separator: ".").last.map(String.init)
            guard let type = names[relationship.source], let place = places[type],
                let name = names[relationship.target] ?? fallback, !Self.implied.contains(name)
            else { continue }
            // Types that conform to a protocol have to conform to those that it inherits from.
            add(place.hasPrefix("protocol ") ? "\(Self.demand)\(name)" : ": \(name)", at: place)
        }
    }

    /// Conformances that the compiler adds, each version others.
    private static let implied: Set<String> = ["BitwiseCopyable", "Copyable", "Escapable", "SendableMetatype"]
}

extension SymbolGraph.Symbol {
    fileprivate var path: String { pathComponents.joined(separator: ".") }

    fileprivate var isType: Bool {
        ["swift.class", "swift.enum", "swift.protocol", "swift.struct", "swift.actor"].contains(kind.identifier)
    }

    fileprivate var mayGrow: Bool {
        docComment?.lines.contains { $0.text.contains("switch with a default") } == true
    }

    /// A type as it is declared, by its whole name, such as `enum Diagnosis.Severity`.
    fileprivate var place: String {
        let text = declarationFragments.map { $0.kind == "identifier" ? path : $0.spelling }.joined()
        // The protocols that a protocol inherits from are told by relationships, in a fixed order.
        guard kind.identifier == "swift.protocol", let colon = text.range(of: " : ") else { return text }
        return String(text[..<colon.lowerBound])
    }

    /// A member as it is declared, without the names that its parameters have inside: nobody depends on those.
    fileprivate var declaration: String {
        var text = ""
        var label: String?
        for fragment in declarationFragments {
            switch fragment.kind {
            case "externalParam":
                label = fragment.spelling
                text += fragment.spelling
            case "internalParam":
                // After a label only; a subscript's parameter has none, and `_` stands for that.
                if let label, text.hasSuffix("\(label) ") { text.removeLast() } else { text += "_" }
                label = nil
            default: text += fragment.spelling
            }
        }
        let constraints = (swiftExtension?.constraints ?? []).map { constraint in
            "\(constraint.lhs) \(constraint.kind == "sameType" ? "==" : ":") \(constraint.rhs)"
        }
        return constraints.isEmpty ? text : "\(text) if \(constraints.sorted().joined(separator: ", "))"
    }
}
