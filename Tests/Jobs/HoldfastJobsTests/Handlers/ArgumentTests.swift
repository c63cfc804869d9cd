import Foundation
import Testing

@testable import HoldfastJobs

@Suite struct ArgumentTests {
    struct Pair: Decodable, Equatable { let a: Int, b: String, c: [Double]? }

    private func bind<Arguments: Decodable>(_ type: Arguments.Type, _ call: String) throws -> Arguments {
        try JSONDecoder.rq.decode(BoundCall<Arguments>.self, from: Data("[\"f\", null, \(call)]".utf8)).arguments
    }

    /// What Foundation's decoder makes of a call, the quick reading must make of it too, or leave it alone.
    @Test(arguments: [
        #"[1, "x"], {}"#, #"[1], {"b": "x"}"#, #"[ ],{"b" :"x", "a": -12}"#, #"[1, "x", null], {}"#,
        #"[0, "ü€"], { "c": null }"#, "[123456789012345678, \"\"]\n\t, {}",
    ])
    func plainCallsAreReadAtOnce(_ call: String) throws {
        let json = Array("[\"f\", null, \(call)]".utf8)
        let plain = try #require(PlainCall(json))
        #expect(plain.function == "f")
        #expect(try plain.bind(to: Pair.self) == bind(Pair.self, call))
        for length in 0..<json.count { #expect(PlainCall(Array(json.prefix(length))) == nil) }
        #expect(PlainCall(json + [UInt8(ascii: "]")]) == nil)
    }

    @Test(arguments: [
        "[1.5], {}", "[1e3], {}", "[01], {}", "[-], {}", "[-0], {}", "[1234567890123456789], {}", #"["\n"], {}"#,
        "[[1]], {}", "[{}], {}", "[1,], {}", "[,1], {}", "[1 2], {}", "[tru], {}", #"[], {"a": 1, "a": 2}"#,
        #"[], {"a": 1,}"#, #"[], {"a" 1}"#, "[], []", "[}, {}", "[], {]", "[]", "1, {}", "[\"\u{1}\"], {}",
    ])
    func otherCallsAreLeftToFoundation(_ call: String) {
        #expect(PlainCall(Array("[\"f\", null, \(call)]".utf8)) == nil)
        #expect(PlainCall(Array("[\"f\", \"instance\", [], {}]".utf8)) == nil)
        #expect(PlainCall(Array("[\"f\", null, [\"".utf8) + [0xFF] + Array("\"], {}]".utf8)) == nil)
    }

    /// One limit, whose cause is told when the job is enqueued. Its reader would only find that it is no JSON.
    @Test func argumentsThatAreTooDeepAreRefusedAtOnce() throws {
        func nested(_ depth: Int) -> String {
            String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
        }
        struct Nested: Encodable {
            let depth: Int
            func encode(to encoder: any Encoder) throws {
                var list = encoder.unkeyedContainer()
                if depth > 1 { try list.encode(Nested(depth: depth - 1)) }
            }
        }
        let deepest = JobPayload.maximumDepth
        let payload = try JobPayload(function: "f", argumentsJSON: [nested(deepest)])
        _ = try JSONSerialization.jsonObject(with: Data(payload.json))
        #expect(try JobPayload(function: "f", arguments: [Nested(depth: deepest)]).json == payload.json)
        for depth in [deepest + 1, 600, 100_000] {
            let error = #expect(throws: JobsError.self) {
                try JobPayload(function: "f", argumentsJSON: [nested(depth)])
            }
            #expect(error?.code == .tooLarge && error?.message.contains("more than 510 lists") == true)
        }
        let error = #expect(throws: JobsError.self) { try JobPayload(function: "f", arguments: [Nested(depth: 511)]) }
        #expect(error?.code == .tooLarge)
    }

    @Test(arguments: [
        ("{\"a\": 1,\n b: 2}", "line 2, column 2"), ("[1, 2", "line 1, column 6"), ("NaN", "column 1"),
        ("{\"a\": 1,}", "line 1, column 9"),
    ])
    func theFirstMistakeInAnArgumentIsShown(_ text: String, _ place: String) {
        let error = #expect(throws: JobsError.self) { try JobPayload(function: "f", argumentsJSON: [text]) }
        #expect(error?.message.contains(place) == true, "\(error?.message ?? "")")
    }

    /// Numbers that must be converted, and mistakes, are for Foundation's decoder.
    @Test func whatIsNotPlainIsNotBound() throws {
        struct Precise: Decodable { let ratio: Double }
        let call = try #require(PlainCall(Array("[\"f\", null, [1], {}]".utf8)))
        #expect(throws: (any Error).self) { try call.bind(to: Precise.self) }
        #expect(throws: (any Error).self) { try call.bind(to: [Int].self) }
        #expect(throws: (any Error).self) { try call.bind(to: NoArguments.self) }
        #expect(throws: (any Error).self) { try call.bind(to: Date.self) }
        #expect(try bind(Precise.self, "[1], {}").ratio == 1)
    }

    private func refusal<Arguments: Decodable>(_ type: Arguments.Type, _ call: String) -> String? {
        do {
            _ = try bind(type, call)
            return nil
        } catch {
            return JobPayload.reason(error)
        }
    }

    @Test(arguments: [
        #"[1, "x"], {}"#, #"[1], {"b": "x"}"#, #"[], {"b": "x", "a": 1}"#, #"[1, "x", null], {}"#,
    ])
    func argumentsBindAsInPython(_ call: String) throws {
        #expect(try bind(Pair.self, call) == Pair(a: 1, b: "x", c: nil))
    }

    @Test func optionalArgumentsBind() throws {
        #expect(try bind(Pair.self, #"[1, "x", [2.5]], {}"#).c == [2.5])
        #expect(try bind(Pair.self, #"[1], {"c": [1], "b": "x"}"#).c == [1])
    }

    @Test func listsAndSingleValuesBind() throws {
        #expect(try bind([Int].self, "[1, 2, 3], {}") == [1, 2, 3])
        #expect(try bind(String.self, #"["x"], {}"#) == "x")
        #expect(try bind([String: Int].self, #"[], {"k": 1}"#) == ["k": 1])
        _ = try bind(NoArguments.self, "[], {}")
    }

    @Test func mistakesAreNamed() {
        #expect(refusal(Pair.self, "[1], {}") == "b is missing")
        #expect(refusal(Pair.self, #"["x", "x"], {}"#)?.contains("the argument a") == true)
        #expect(refusal(Pair.self, #"[1, "x", null, 4], {}"#)?.contains("takes 3 arguments, but 4") == true)
        #expect(refusal(Pair.self, #"[1, "x"], {"d": 1}"#)?.contains("no argument d") == true)
        #expect(refusal(Pair.self, #"[1, "x"], {"a": 1}"#)?.contains("two values for the argument a") == true)
        #expect(refusal(Pair.self, #"[1, "x", null], {"c": null}"#)?.contains("two values for the argument c") == true)
    }

    @Test func aDateOrADictionaryCanBeTheOnlyArgument() {
        #expect(refusal(Date.self, #"["2026-12-24T18:00:00Z"], {}"#) == nil)
        #expect(refusal([String: Int].self, #"[{"a": 1}], {}"#) == nil)
        #expect(refusal(Pair.self, #"[null, "x"], {}"#) != nil)
        #expect(refusal(NoArguments.self, "[1], {}")?.contains("takes 0 arguments") == true)
        #expect(refusal(NoArguments.self, #"[], {"a": 1}"#)?.contains("no argument a") == true)
        #expect(refusal(String.self, "[], {}")?.contains("takes 1 argument") == true)
        #expect(refusal([Int].self, #"[1], {"a": 2}"#)?.contains("no argument a") == true)
        #expect(refusal(Pair.self, "1, {}") != nil)
        #expect(refusal(Pair.self, "[]") != nil)
    }
}
