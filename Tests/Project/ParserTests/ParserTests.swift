import HoldfastProcess
import HoldfastRuntime
import Parsers
import Testing

@Suite(.timeLimit(.minutes(30))) struct ParserTests {
    /// For a long run: `HOLDFAST_LONG=1 scripts/test.sh --filter ^ParserTests`.
    private static let rounds = Environment.variable("HOLDFAST_LONG") == nil ? 60 : 200_000

    /// A crash ends the test process: the last line of the output says which parser it was.
    @Test(arguments: Parser.all.map(\.name)) func standsWhatRandomChangesMake(_ name: String) throws {
        let parser = try #require(Parser.all.first { $0.name == name })
        var random = SeededGenerator(seed: 1)
        for sample in parser.samples {
            #expect(try parser.check(sample) == nil)
            for _ in 0..<Self.rounds {
                let input = Self.changed(sample, parser.samples, &random)
                if let breach = (try? parser.check(input)) ?? nil {
                    Issue.record("\(String(decoding: input, as: UTF8.self).debugDescription): \(breach)")
                    return
                }
            }
        }
    }

    /// Inputs that once broke a parser.
    @Test(arguments: [
        ("events", "data:\u{301}a\n\n"),
        (
            "anthropic",
            #"{"content":[],"usage":{"input_tokens":9223372036854775807,"#
                + #""cache_read_input_tokens":9223372036854775807}}"#
        ),
        (
            "history",
            #"{"time":9223372036854775807,"process":1,"type":"invoke","f":"a"}"# + "\n"
                + #"{"time":-5,"process":2,"type":"invoke","f":"a"}"#
        ),
        ("history", #"{"time":5,"process":1,"type":"invoke","f":"a","until":-9223372036854775808}"#),
        ("time", "11555551790000000.555524"),
        ("worker-command", #"{"command": "stop-job", "job_id": "a\\"}"#),
        // Was read as UTF-16.
        ("json", "\0\"\u{7}\0\0\""),
        ("json", "[-8741234567890123456.78]"),
        ("json", "[123456789012345e3]"),
        ("json", "0X1"),
        ("header", "[::\0@]:80"),
        // Took a minute.
        (
            "json",
            String(repeating: "[", count: 500) + String(repeating: "1,", count: 20_000) + "1"
                + String(repeating: "]", count: 500)
        ),
    ])
    func standsWhatWasFound(_ name: String, _ input: String) throws {
        let parser = try #require(Parser.all.first { $0.name == name })
        #expect(((try? parser.check(Array(input.utf8))) ?? nil) == nil)
    }

    /// Some bytes are replaced, inserted, removed, repeated, or taken from another sample.
    private static func changed(
        _ sample: [UInt8], _ samples: [[UInt8]], _ random: inout SeededGenerator
    ) -> [UInt8] {
        let odd: [[UInt8]] = [
            [0], [0xFF], [0xC3], Array("\u{301}".utf8), Array("9999999999999999999".utf8), Array("-1".utf8),
            Array("\r\n".utf8), Array("\\u".utf8), Array("1e999".utf8), Array("[[[[".utf8), Array("*&a".utf8),
        ]
        var bytes = sample
        for _ in 0..<Int.random(in: 1...4, using: &random) {
            let start = Int.random(in: 0...bytes.count, using: &random)
            let range = start..<min(bytes.count, start + Int.random(in: 0...6, using: &random))
            let inserted: [UInt8]
            switch Int.random(in: 0..<5, using: &random) {
            case 0: inserted = odd[Int.random(in: odd.indices, using: &random)]
            case 1: inserted = [UInt8.random(in: 0...127, using: &random)]
            case 2: inserted = Array(bytes[range] + bytes[range] + bytes[range])
            case 3:
                let other = samples[Int.random(in: samples.indices, using: &random)]
                inserted = Array(other.suffix(Int.random(in: 0...12, using: &random)))
            default: inserted = []
            }
            bytes.replaceSubrange(range, with: inserted)
        }
        return bytes
    }
}
