import Foundation
import HoldfastLocks
import HoldfastRedis
import Testing

@testable import HoldfastRunStore

/// Checks the text of the scripts of runs, which no compiler sees.
@Suite(.timeLimit(.minutes(2))) struct RunLuaTests {
    /// The names that a script uses as fields of a record, but that the description lacks or the script has not read.
    private func strangers(in source: String) -> Set<String> {
        let fields = Set(RunField.allCases.map(\.rawValue) + RunField.Family.allCases.map { $0.rawValue + ":" })
        var (strangers, read): (Set<String>, Set<Substring>) = ([], [])
        // Swift's own regular expressions take a minute for this in a debug build.
        let pattern = #"known = record\(((?:.*,\n)*.*)|known\.(\w+)|run\([\w.\[\]]+\), '([\w:]+)'"#
        let text = source as NSString
        let expression = try? NSRegularExpression(pattern: pattern)
        for match in expression?.matches(in: source, range: NSRange(location: 0, length: text.length)) ?? [] {
            let parts = (1...3).map { match.range(at: $0).length > 0 ? text.substring(with: match.range(at: $0)) : nil }
            if let list = parts[0] {
                read = Set(list.split(separator: "'").enumerated().filter { $0.offset % 2 == 1 }.map(\.element))
                strangers.formUnion(read.map(String.init).filter { !fields.contains($0) && $0 != ":hf:run:" })
            }
            if let name = parts[1], !read.contains(name[...]), !read.isEmpty { strangers.insert(name) }
            if let name = parts[2], !fields.contains(name) { strangers.insert(name) }
        }
        return strangers
    }

    @Test func scriptsUseOnlyTheFieldsOfTheDescription() {
        for script in Scripts.runs { #expect(strangers(in: script.source).isEmpty, "\(script.name)") }
        let cancel = RunScripts.cancel.source
        #expect(strangers(in: cancel.replacing("known.home", with: "known.house")) == ["house"])
        #expect(strangers(in: cancel.replacing("'stop'", with: "'halt'")).contains("halt"))
    }
}
