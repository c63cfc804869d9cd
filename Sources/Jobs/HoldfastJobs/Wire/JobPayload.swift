import Foundation
import HoldfastJSON
import HoldfastRuntime

/// The call of a job: RQ's field `data`, which is `[function, null, arguments, keywords]` in JSON.
public struct JobPayload: Sendable, Hashable {
    /// The uncompressed JSON.
    public let json: [UInt8]

    /// The maximum size of a payload, before and after compression: 16 MiB.
    public static let maximumBytes = 16 << 20
    /// How many lists and objects can stand within each other in one argument, or in a result. Foundation reads 512,
    /// and a call has two of its own.
    public static let maximumDepth = 510
    public static let maximumFunctionLength = 512
    /// Smaller payloads are not compressed. RQ's readers accept both, and people can read these.
    static let compressionThreshold = 1024

    /// - Parameters:
    ///   - function: A dotted path, as RQ names functions: 1 to 512 printable ASCII characters without spaces.
    ///   - arguments: Positional arguments, each encoded as JSON.
    ///   - keywords: Arguments by name.
    /// - Throws: ``JobsError`` with `invalid`, `unreadable` or `tooLarge`.
    public init(
        function: String, arguments: [any Encodable] = [], keywords: [String: any Encodable] = [:]
    ) throws(JobsError) {
        try self.init(function: function) { (json) throws(JobsError) in
            try Self.list(arguments, in: &json) { (argument, json) throws(JobsError) in
                try Self.append(argument, to: &json, as: "an argument of \(function)")
            }
        } keywords: { (json) throws(JobsError) in
            json.append(UInt8(ascii: "{"))
            try Self.list(keywords.sorted { $0.key < $1.key }, in: &json) { (keyword, json) throws(JobsError) in
                try Self.append(keyword.key, to: &json, as: "a name")
                json += ": ".utf8
                try Self.append(keyword.value, to: &json, as: "the argument \(keyword.key) of \(function)")
            }
            json.append(UInt8(ascii: "}"))
        }
    }

    /// - Parameters:
    ///   - argumentsJSON: One JSON text an argument.
    ///   - keywordsJSON: A JSON object, or nil for none.
    public init(function: String, argumentsJSON: [String], keywordsJSON: String? = nil) throws(JobsError) {
        for text in argumentsJSON {
            try Self.check(text, as: "the argument", hint: " (a text needs its quotes: '\"text\"')")
        }
        if let keywordsJSON {
            try Self.check(keywordsJSON, as: "the text of the keyword arguments")
            guard keywordsJSON.first(where: { !$0.isWhitespace }) == "{" else {
                throw JobsError(.unreadable, "the keyword arguments \(keywordsJSON.prefix(80)) are not a JSON object")
            }
        }
        try self.init(function: function) { (json) in
            Self.list(argumentsJSON, in: &json) { (text, json) in json += text.utf8 }
        } keywords: { (json) in
            json += (keywordsJSON ?? "{}").utf8
        }
    }

    /// A call whose named arguments are the properties of `arguments`.
    /// - Throws: ``JobsError`` with `invalid`, `unreadable` or `tooLarge`.
    init(function: String, properties arguments: some Encodable) throws(JobsError) {
        let keywords = try Self.encode(arguments, as: "the job \(function)")
        guard keywords.first == UInt8(ascii: "{") else {
            throw JobsError(
                .invalid, "the job \(function) must encode as an object of its properties, not as another value")
        }
        try self.init(function: function) { _ in
        } keywords: { (json) in
            json += keywords
        }
    }

    /// - Parameters:
    ///   - arguments: Appends the elements of the list.
    ///   - keywords: Appends the whole object.
    private init(
        function: String, _ arguments: (inout [UInt8]) throws(JobsError) -> Void,
        keywords: (inout [UInt8]) throws(JobsError) -> Void
    ) throws(JobsError) {
        try Self.validate(function: function)
        var json: [UInt8] = []
        json.reserveCapacity(128)
        json.append(UInt8(ascii: "["))
        try Self.append(function, to: &json, as: "the function's name")
        json += ", null, [".utf8
        try arguments(&json)
        json += "], ".utf8
        try keywords(&json)
        json.append(UInt8(ascii: "]"))
        guard json.count <= Self.maximumBytes else {
            throw JobsError(
                .tooLarge,
                "the arguments of \(function) have \(json.count) bytes, the maximum is \(Self.maximumBytes): "
                    + "store the data elsewhere and pass its name")
        }
        self.json = json
    }

    static func validate(function: String) throws(JobsError) {
        let name = function.utf8
        guard (1...maximumFunctionLength).contains(name.count), name.allSatisfy({ (33...126).contains($0) }) else {
            throw JobsError(
                .invalid,
                "\"\(function.prefix(80))\" is not a function name: use 1 to \(maximumFunctionLength) printable "
                    + "ASCII characters without spaces, as in package.module.function")
        }
    }

    /// Reads the field `data` of a record, compressed or not.
    /// - Throws: ``JobsError`` with `pickled` or `tooLarge`.
    init(field: [UInt8], allowsPickle: Bool = false) throws(JobsError) {
        let inflated = Zlib.inflate(field, limit: Self.maximumBytes)
        if inflated == .tooLarge || field.count > Self.maximumBytes {
            throw JobsError(.tooLarge, "the job's arguments have more than \(Self.maximumBytes) bytes")
        }
        if case .bytes(let bytes) = inflated { json = bytes } else { json = field }
        if !allowsPickle, Pickle.begins(json) {
            throw JobsError(
                .pickled,
                "the job was enqueued with RQ's pickle serializer, which only Python can read: enqueue it with "
                    + "Queue(..., serializer='json'), or run it with 'holdfast worker --python MODULE --allow-pickle'")
        }
    }

    /// The field `data` for a record.
    var field: [UInt8] { json.count < Self.compressionThreshold ? json : Zlib.deflate(json) }

    static func encode(_ value: any Encodable, as what: @autoclosure () -> String) throws(JobsError) -> [UInt8] {
        var json: [UInt8] = []
        try append(value, to: &json, as: what())
        return json
    }

    private static func append(
        _ value: any Encodable, to json: inout [UInt8], as what: @autoclosure () -> String
    ) throws(JobsError) {
        if JSONScalar.append(value, to: &json) { return }
        let encoded: [UInt8]
        do { encoded = Array(try JSONEncoder.rq.encode(value)) } catch {
            throw JobsError(.unreadable, "\(what()) cannot be written as JSON: \(error)")
        }
        if isTooDeep(encoded) { throw tooDeep(what()) }
        json += encoded
    }

    /// - Throws: ``JobsError`` with `tooLarge` for JSON that is deeper than ``maximumDepth``.
    package static func checkDepth(of text: String, as what: String) throws(JobsError) {
        if isTooDeep(Array(text.utf8)) { throw tooDeep(what) }
    }

    /// A reader would find it out much later.
    private static func isTooDeep(_ json: [UInt8]) -> Bool {
        json.count > maximumDepth && JSONFlaw.find(in: json, levels: maximumDepth) == .depth
    }

    private static func tooDeep(_ what: String) -> JobsError {
        JobsError(
            .tooLarge,
            "\(what) has more than \(maximumDepth) lists and objects within each other: write it as a text in JSON")
    }

    private static func list<Item, Failure: Error>(
        _ items: [Item], in json: inout [UInt8], _ append: (Item, inout [UInt8]) throws(Failure) -> Void
    ) throws(Failure) {
        for (index, item) in items.enumerated() {
            if index > 0 { json += ", ".utf8 }
            try append(item, &json)
        }
    }

    /// - Parameter hint: What to say of a text that is not JSON, besides the place of the first mistake.
    private static func check(_ text: String, as what: String, hint: String = "") throws(JobsError) {
        try checkDepth(of: text, as: what)
        do throws(TextError) { try JSONSyntax.check(text) } catch {
            let isWord = text.first?.isLetter == true
            throw JobsError(.unreadable, "\(what) \(text.prefix(80)) is not JSON\(isWord ? hint : ""): \(error)")
        }
        if let flaw = JSONFlaw.find(in: Array(text.utf8)) { throw JobsError(.unreadable, "\(flaw)") }
    }
}

extension JSONEncoder {
    /// Always writes the same bytes for the same value: sorted keys, no escaped slashes, dates in ISO 8601.
    static let rq: JSONEncoder = {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.withoutEscapingSlashes, .sortedKeys]
        encoder.dateEncodingStrategy = .iso8601
        return encoder
    }()
}

extension JSONDecoder {
    static let rq: JSONDecoder = {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        return decoder
    }()
}
