import Foundation
import HoldfastRedis

/// A text that is replaced on its way to the servers, so that the product needs no switch for a mutant.
struct ScriptChange: Sendable, Hashable {
    /// The source of the only script to change; nil for every string.
    var source: String?
    let line: String
    let replacement: String

    init(_ line: String, _ replacement: String, in script: RedisScript? = nil) {
        source = script?.source
        self.line = line
        self.replacement = replacement
    }
}

/// Applies changes to the requests of one connection. A client takes a script's digest from the server, so its calls by
/// digest reach the changed script too.
struct ScriptRewriter {
    private let changes: [ScriptChange]
    private var unfinished: [UInt8] = []

    init(_ changes: [ScriptChange]) { self.changes = changes }

    mutating func rewrite(_ bytes: [UInt8]) -> [UInt8] {
        guard !changes.isEmpty else { return bytes }
        let (pieces, rest) = RESP.pieces(of: unfinished + bytes)
        unfinished = Array(rest)
        return RESP.encode(pieces) { string in
            guard changes.contains(where: { string.count >= $0.line.utf8.count }),
                let original = String(validating: string, as: UTF8.self)
            else { return nil }
            let applying = changes.filter { strstr(original, $0.line) != nil && $0.source ?? original == original }
            guard !applying.isEmpty else { return nil }
            world.record.hasMutated = true
            return applying.reduce(original) { $0.replacingOccurrences(of: $1.line, with: $1.replacement) }
        }
    }
}
