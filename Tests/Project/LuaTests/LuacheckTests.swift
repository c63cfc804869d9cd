import Checkout
import Foundation
import HoldfastProcess
import HoldfastRedis
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(3))) struct LuacheckTests {
    @Test func theListHasEveryScriptOfTheSources() throws {
        let sources = Checkout.root.appending(path: "Sources")
        var declared: [String] = []
        for path in try FileManager.default.subpathsOfDirectory(atPath: sources.path) where path.hasSuffix(".swift") {
            let text = try String(contentsOf: sources.appending(path: path), encoding: .utf8)
            // The first text of a declaration is the script's name.
            declared += text.components(separatedBy: " RedisScript(").dropFirst().map {
                String($0.drop { $0 != "\"" }.dropFirst().prefix { $0 != "\"" })
            }
        }
        let difference = Array(declared.sorted().difference(from: Scripts.all.map(\.name).sorted()))
        #expect(difference.isEmpty, "add each new script to Scripts.swift")
        #expect(Set(Scripts.all.map(ObjectIdentifier.init)).count == declared.count)
    }

    @Test func luacheckFindsNothing() async throws {
        try await withTemporaryDirectory { directory in
            for (number, script) in Scripts.all.enumerated() {
                let path = "\(directory)/\(script.name)-\(number).lua"
                try script.source.write(toFile: path, atomically: false, encoding: .utf8)
            }
            // Scripts are made of shared parts. They need not use all that those define, may reuse their names, and
            // may negate their conditions.
            let ignored = ["--ignore", "21.", "231", "241", "311", "4..", "581", "611", "--no-max-line-length"]
            let globals = ["--std", "lua51", "--read-globals", "redis", "cjson", "cmsgpack", "KEYS", "ARGV"]
            var command = Command("luacheck", [directory, "--quiet", "--no-color", "--no-config"] + ignored + globals)
            command.output = .pipe
            let child = try await ChildProcess.start(command)
            let report = String(decoding: try await child.output?.readAll() ?? [], as: UTF8.self)
            #expect(await child.wait().isSuccess, "\(report)")
            #expect(report.contains("in \(Scripts.all.count) files"), "\(report)")
        }
    }
}
