import Checkout
import Foundation
import HoldfastRedis
import TestTags
import Testing

@Suite(.timeLimit(.minutes(3))) struct LuacheckTests {
    @Test func theListHasEveryScriptOfTheSources() throws {
        let sources = Checkout.root.appending(path: "Sources")
        var declared: [String] = []
        for path in try FileManager.default.subpathsOfDirectory(atPath: sources.path) where path.hasSuffix(".swift") {
            let text = try String(contentsOf: sources.appending(path: path), encoding: .utf8)
            // The first text of a declaration is the script's name.
            let spelled = text.replacingOccurrences(of: " RedisScript = .init(", with: " RedisScript(")
            declared += spelled.components(separatedBy: " RedisScript(").dropFirst().map {
                String($0.drop { $0 != "\"" }.dropFirst().prefix { $0 != "\"" })
            }
        }
        let difference = Array(declared.sorted().difference(from: Scripts.all.map(\.name).sorted()))
        #expect(difference.isEmpty, "add each new script to the catalogue of its module, or to Scripts.swift")
        #expect(Set(Scripts.all.map(ObjectIdentifier.init)).count == declared.count)
    }

    @Test(.lane(.slow)) func luacheckFindsNothing() async throws {
        let files = Scripts.all.enumerated().map { ("\($0.element.name)-\($0.offset)", $0.element.source) }
        // Scripts are made of shared parts. They need not use all that those define, may reuse their names, and may
        // negate their conditions.
        let options = ["--quiet", "--ignore", "21.", "231", "241", "311", "4..", "581", "611", "--no-max-line-length"]
        let report = try await Luacheck.report(on: files, options: options)
        #expect(report.contains("Total: 0 warnings / 0 errors in \(Scripts.all.count) files"), "\(report)")
    }
}
