import Foundation
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import TestTags
import Testing

/// Compares what the fragments of locks and jobs say about themselves with their code.
@Suite(.timeLimit(.minutes(3))) struct FragmentTests {
    private static let scripts = (JobScripts.catalogue + LockScripts.catalogue).compactMap(\.assembly)
    private static let fragments = Array(
        Dictionary(scripts.flatMap(\.included).map { ($0.place + $0.source, $0) }) { first, _ in first }.values)

    @Test(.lane(.slow)) func eachNeedsTheVariablesThatItDoesNotDefine() async throws {
        let files = Self.fragments.enumerated().map { ("\($0.offset)", $0.element.source) }
        let report = try await Luacheck.report(on: files, options: ["--only", "0", "11", "--formatter", "plain"])
        var found: [Int: Set<String>] = [:]
        for line in report.split(separator: "\n") {
            let match = try #require(line.firstMatch(of: /(\d+)\.lua:.* variable '(\w+)'/), "\(line)")
            found[try #require(Int(match.1)), default: []].insert(String(match.2))
        }
        for (index, fragment) in Self.fragments.enumerated() {
            // The expressions that a function takes for its fragment are the affair of each caller.
            let copies = Self.fragments.indices.filter { Self.fragments[$0].place == fragment.place }
            let needs = copies.reduce(found[index, default: []]) { $0.intersection(found[$1, default: []]) }.sorted()
            #expect(fragment.needs.sorted() == needs, "\(fragment.place) needs: \(needs.joined(separator: " "))")
        }
    }

    @Test func eachDefinesItsOutermostLocalVariables() {
        for fragment in Self.fragments {
            let declarations = fragment.ownCode.split(separator: "\n").filter { $0.hasPrefix("local ") }
            let names = declarations.flatMap { line in
                line.dropFirst(line.hasPrefix("local function ") ? 15 : 6).prefix { !"=(".contains($0) }
                    .split { ", ".contains($0) }.map(String.init)
            }
            #expect(fragment.defines == names, "\(fragment.place) defines: \(names.joined(separator: " "))")
        }
    }

    @Test func noneSpellsAKeyOrAFieldOrCountsAPosition() throws {

        let pattern = #"\.\. ':[a-z]|'hf_|\b(ARGV|KEYS|known|node|choice)\[\d|string\.(sub|byte)\(vote"#
        let spelled = try NSRegularExpression(pattern: pattern)
        // A migration names the keys of an earlier format, which the schema may not have.
        for fragment in Self.scripts + Self.fragments where !fragment.defines.contains("migrations") {
            // The scripts of runs share this key, so Swift makes it from the schema.
            let code = fragment.ownCode.replacing(IDReservation.key(.job, id: "job"), with: "") as NSString
            for match in spelled.matches(in: code as String, range: NSRange(location: 0, length: code.length)) {
                Issue.record(
                    "\(fragment.place): use a name in \(code.substring(with: code.lineRange(for: match.range)))")
            }
        }
    }
}

extension LuaFragment {
    fileprivate var included: [LuaFragment] {
        text.pieces.flatMap { piece -> [LuaFragment] in
            if case .fragment(let inner) = piece { [inner] + inner.included } else { [] }
        }
    }

    fileprivate var ownCode: String {
        text.pieces.map { if case .code(let code) = $0 { code } else { "" } }.joined()
    }
}
