import Foundation
@testable import HoldfastAgents
@testable import HoldfastJobs
import HoldfastRuntime

extension Parser {
    static let json = [
        Parser(
            "json",
            [
                #"{"a": [1, -2.5e3, true, null, "\u00e9\ud83d\ude00\n"], "b": {}}"#,
                #"[-0, 1.0, 0.1e-2, 123456789012345678, "\"\\\/\b\f\r\té", false, [[]], {"a": {"b": "c"}}]"#,
            ], json)
    ]

    static func isJSON(_ bytes: [UInt8]) -> Bool {
        (try? JSONSerialization.jsonObject(with: Data(bytes), options: .fragmentsAllowed)) != nil
    }

    /// Foundation reads all that our check lets pass, and a value survives being written.
    private static func json(_ bytes: [UInt8]) throws -> String? {
        guard let text = String(validating: bytes, as: UTF8.self) else { return nil }
        do throws(TextError) {
            try JSONSyntax.check(text)
            if JSONFlaw.find(in: bytes) == nil, !isJSON(bytes) { return "passes the check, but is no JSON" }
        } catch {}
        let value = try JSONValue(text: text)
        // Foundation's decoder needs long for deep values, and rounds long fractions differently.
        if JSONFlaw.find(in: bytes, levels: 9) != .depth, !text.contains(/[0-9.]{16}/) {
            let decoded = try? JSONDecoder().decode(JSONValue.self, from: Data(bytes))
            if decoded != value { return "\(value.text) is \(decoded?.text ?? "no JSON") for Foundation" }
        }
        return changes(value.text, (try? JSONValue(text: value.text))?.text)
    }
}
