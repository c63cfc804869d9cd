package import Foundation
import HoldfastJSON
import HoldfastRuntime

/// Encodes and decodes events as lines of JSON.
package enum HistoryLine {
    /// Encodes an event as one line with its line feed. The keys are sorted, so that equal events give equal lines.
    package static func encode(_ event: HistoryEvent) throws(HistoryError) -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do {
            var line = try encoder.encode(event)
            line.append(UInt8(ascii: "\n"))
            return line
        } catch { throw HistoryError("an event cannot be written as JSON: \(error)") }
    }

    /// The events of a file that any tool has written.
    static func decode(text: String, of file: String) throws(HistoryError) -> [HistoryEvent] {
        let start = text.prefix(1000).filter { !$0.isWhitespace }
        if ["{:", "[{:", "#jepsen", "[#jepsen"].contains(where: start.hasPrefix) {
            throw HistoryError("\(file) is in EDN, as Jepsen writes it: convert it to JSON, for example with jet")
        }
        guard start.first == "[" else { return try decode(text.utf8, of: file) }
        let data = Data(text.utf8)
        do { return try JSONDecoder().decode([HistoryEvent].self, from: data) } catch {
            throw HistoryError("\(file) is no list of events (\(cause(error, in: data)))")
        }
    }

    /// The events of complete lines.
    /// - Throws: ``HistoryError`` for a line that is no event: a history that cannot be trusted is not judged.
    static func decode(_ lines: some Collection<UInt8>, of file: String) throws(HistoryError) -> [HistoryEvent] {
        let decoder = JSONDecoder()
        var events: [HistoryEvent] = []
        let whiteSpace = Set(" \t\r".utf8)
        let all = lines.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (index, line) in all.enumerated() where !line.allSatisfy(whiteSpace.contains) {
            let line = Data(line)
            do { events.append(try decoder.decode(HistoryEvent.self, from: line)) } catch {
                let text = String(decoding: line.prefix(100), as: UTF8.self)
                throw HistoryError("line \(index + 1) of \(file) is no event (\(cause(error, in: line))): \(text)")
            }
        }
        return events
    }

    private static func cause(_ error: any Error, in json: Data) -> String {
        do throws(TextError) { try JSONSyntax.check(String(decoding: json, as: UTF8.self)) } catch {
            return error.line == 1 ? "column \(error.column): \(error.reason)" : "\(error)"
        }
        func told(_ context: DecodingError.Context, _ reason: String) -> String {
            (context.codingPath.map { "'\($0.stringValue)'" } + [reason]).joined(separator: ": ")
        }
        return switch error as? DecodingError {
        case .keyNotFound(let key, let context): told(context, "it has no '\(key.stringValue)'")
        case .dataCorrupted(let context), .typeMismatch(_, let context), .valueNotFound(_, let context):
            told(context, context.debugDescription)
        default: "\(error)"
        }
    }
}
