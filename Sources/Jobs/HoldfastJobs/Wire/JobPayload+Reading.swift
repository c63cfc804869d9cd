import Foundation
import HoldfastJSON

extension JobPayload {
    /// The function's name.
    /// - Throws: ``JobsError`` with `unreadable` if the payload does not have RQ's form.
    public func function() throws(JobsError) -> String {
        if let call = PlainCall(json) { return call.function }
        if let flaw = JSONFlaw.find(in: json) { throw JobsError(.unreadable, "\(flaw)") }
        do {
            return try JSONDecoder.rq.decode(FunctionName.self, from: Data(json)).name
        } catch {
            throw JobsError(
                .unreadable,
                "the job's data is not RQ's [function, null, arguments, keywords] in JSON "
                    + "(\(Self.reason(error))): enqueue it with serializer='json'")
        }
    }

    /// The call as text, such as `tasks.add(1, b=2)`, with at most 200 characters and the named arguments sorted. Empty
    /// if the payload does not have RQ's form. Every enqueued job needs this text, so it is cut out of the JSON without
    /// decoding.
    public var summary: String {
        guard let parts = JSONParts.elements(json[...]), parts.count == 4, let name = JSONParts.text(parts[0]),
            parts[2].first == UInt8(ascii: "["), parts[3].first == UInt8(ascii: "{"),
            let arguments = JSONParts.elements(parts[2]), let members = JSONParts.elements(parts[3])
        else { return "" }
        let named = members.compactMap(JSONParts.member)
        guard named.count == members.count else { return "" }
        var call = Array((name + "(").utf8)
        var separator = ""
        for (name, value) in arguments.map({ ("", $0) }) + named.sorted(by: { $0.name < $1.name }) {
            guard call.count <= Self.maximumSummary * 4 else { break }
            call += (separator + (name.isEmpty ? "" : name + "=")).utf8
            Self.append(value, to: &call)
            separator = ", "
        }
        call.append(UInt8(ascii: ")"))
        let text = String(decoding: call, as: UTF8.self)
        return call.count <= Self.maximumSummary || text.count <= Self.maximumSummary
            ? text : text.prefix(Self.maximumSummary - 1) + "…"
    }

    private static let maximumSummary = 200

    /// Appends a value on one line, and no more of it than is shown.
    private static func append(_ value: ArraySlice<UInt8>, to call: inout [UInt8]) {
        // One character takes at most 12 bytes in JSON: an escaped pair of surrogates.
        let shown = value.prefix(maximumSummary * 12)
        guard shown.contains(where: { $0 < 32 }) else { return call.append(contentsOf: shown) }
        let text = String(decoding: shown, as: UTF8.self)
        call += String(text.map { $0.isNewline || $0 == "\t" ? " " : $0 }).utf8
    }

    /// A short description of a decoding error, without the debugging details.
    static func reason(_ error: any Error) -> String {
        func place(_ context: DecodingError.Context) -> String {
            context.codingPath.map { $0.intValue.map { "[\($0)]" } ?? $0.stringValue }.joined(separator: ".")
        }
        switch error {
        case DecodingError.typeMismatch(_, let context), DecodingError.valueNotFound(_, let context),
            DecodingError.dataCorrupted(let context):
            let at = place(context)
            return at.isEmpty ? context.debugDescription : "\(at): \(context.debugDescription)"
        case DecodingError.keyNotFound(let key, _): return "\(key.stringValue) is missing"
        default: return String(describing: error)
        }
    }
}

private struct FunctionName: Decodable {
    let name: String

    init(from decoder: any Decoder) throws {
        var parts = try decoder.unkeyedContainer()
        name = try parts.decode(String.self)
        guard try parts.decodeNil() else {
            throw DecodingError.dataCorruptedError(in: parts, debugDescription: "methods of instances cannot be called")
        }
    }
}
