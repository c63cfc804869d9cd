/// The parts that we read of what `swift-symbolgraph-extract` writes: the format that DocC reads, too.
struct SymbolGraph: Decodable, Sendable {
    struct Metadata: Decodable, Sendable {
        var generator: String

        /// `Swift 6.3` of `Swift version 6.3.1 (…)`: patches spell declarations alike.
        var compiler: String {
            generator.firstMatch(of: /[0-9]+\.[0-9]+/).map { "Swift \($0.output)" } ?? generator
        }
    }

    struct Symbol: Decodable, Sendable {
        struct Identifier: Decodable, Sendable { var precise: String }
        struct Kind: Decodable, Sendable { var identifier: String }
        struct Fragment: Decodable, Sendable {
            var kind: String
            var spelling: String
        }
        struct Comment: Decodable, Sendable {
            struct Line: Decodable, Sendable { var text: String }
            var lines: [Line]
        }
        struct Extension: Decodable, Sendable {
            struct Constraint: Decodable, Sendable {
                var kind: String
                var lhs: String
                var rhs: String
            }
            var constraints: [Constraint]?
        }
        struct Availability: Decodable, Sendable { var isUnconditionallyUnavailable: Bool? }

        var identifier: Identifier
        var kind: Kind
        var pathComponents: [String]
        var declarationFragments: [Fragment]
        var docComment: Comment?
        var swiftExtension: Extension?
        var availability: [Availability]?
    }

    struct Relationship: Decodable, Sendable {
        var kind: String
        var source: String
        var target: String
        /// The target's name where it is of another module.
        var targetFallback: String?
    }

    var metadata: Metadata
    var symbols: [Symbol]
    var relationships: [Relationship]
}
