import Foundation
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import Testing

/// These tests check the text that `holdfast cluster script` shows a reviewer.
@Suite struct ContractTests {
    @Test func eachScriptPrintsItsKeysArgumentsAndReplies() {
        for script in Scripts.runs + JobScripts.catalogue + LockScripts.catalogue {
            let head = ScriptListing.text(of: script).split(separator: "\n").prefix { !$0.hasPrefix("-- Each $name") }
            for word in ["KEYS", "ARGV", "Returns"] {
                #expect(head.contains { $0.contains(word) }, "the contract of \(script.name) lacks \(word)")
            }
        }
    }

    @Test func noScriptOfRunsSpellsAKeyOrCountsAPosition() throws {
        let spelled = try NSRegularExpression(pattern: #"':hf:(?!run:)[a-z]|\b(ARGV|KEYS)\[\d|\(run\(\w+\), '"#)
        let folder = URL(filePath: "\(#filePath)/../../../../Sources/Runs").standardized
        let files = try FileManager.default.subpathsOfDirectory(atPath: folder.path)
        #expect(files.contains { $0.hasSuffix("RunLua.swift") })
        for file in files where file.hasSuffix(".swift") && !file.hasSuffix("RunStoreKey.swift") {
            let code = try String(contentsOf: folder.appending(path: file), encoding: .utf8) as NSString
            for match in spelled.matches(in: code as String, range: NSRange(location: 0, length: code.length)) {
                Issue.record("\(file): use a name in \(code.substring(with: code.lineRange(for: match.range)))")
            }
        }
    }
}
