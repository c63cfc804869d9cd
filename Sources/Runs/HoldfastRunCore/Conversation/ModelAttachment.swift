import Foundation
import HoldfastCrypto

/// A picture or a PDF for a model. Messages and journals contain only its ``marker``.
public struct ModelAttachment: Sendable, Hashable {
    public static let maximumBytes: Int = 10 << 20

    public let bytes: [UInt8]
    /// `image/png`, `image/jpeg`, `image/gif`, `image/webp` or `application/pdf`, as the bytes say.
    public let mediaType: String
    /// A digest of the bytes.
    package let id: String

    private static let markerStart: String = "[attachment "

    /// - Throws: ``RunError/invalid(_:)`` for another kind of file, or for more than ``maximumBytes``.
    public init(_ bytes: [UInt8]) throws(RunError) {
        guard let mediaType = Self.mediaType(of: bytes) else {
            throw .invalid("an attachment must be a PNG, JPEG, GIF, WebP or PDF file")
        }
        guard bytes.count <= Self.maximumBytes else {
            throw .invalid("an attachment has at most \(Self.maximumBytes >> 20) MiB, not \(bytes.count) bytes")
        }
        (self.bytes, self.mediaType, id) = (bytes, mediaType, String(SHA256.hex(of: bytes).prefix(32)))
    }

    package init(base64 text: String) throws(RunError) {
        guard let data = Data(base64Encoded: text, options: .ignoreUnknownCharacters) else {
            throw .invalid("an attachment must be in Base64, with its padding")
        }
        try self.init(Array(data))
    }

    /// The text that stands for the attachment in a message.
    public var marker: String { "\(Self.markerStart)\(id) \(mediaType)]" }

    /// The form in which a tool returns the attachment, alone or as an element of a list. It is that of MCP.
    public var json: JSONValue {
        guard isPDF else { return ["type": "image", "mimeType": .string(mediaType), "data": .string(base64)] }
        return ["type": "resource", "resource": ["mimeType": .string(mediaType), "blob": .string(base64)]]
    }

    package var isPDF: Bool { mediaType == "application/pdf" }
    package var base64: String { Data(bytes).base64EncodedString() }
    package var dataURL: String { "data:\(mediaType);base64,\(base64)" }
    /// OpenAI's APIs need one for a PDF.
    package var fileName: String { "\(id).pdf" }

    /// Nil for a file that models do not read.
    package static func mediaType(of bytes: some Collection<UInt8>) -> String? {
        if bytes.starts(with: [0x89, 0x50, 0x4E, 0x47]) { return "image/png" }
        if bytes.starts(with: [0xFF, 0xD8, 0xFF]) { return "image/jpeg" }
        if bytes.starts(with: "GIF87a".utf8) || bytes.starts(with: "GIF89a".utf8) { return "image/gif" }
        if bytes.starts(with: "RIFF".utf8), bytes.dropFirst(8).starts(with: "WEBP".utf8) { return "image/webp" }
        return bytes.starts(with: "%PDF-".utf8) ? "application/pdf" : nil
    }

    /// The ids of the markers in a text.
    static func ids(in text: String) -> [String] {
        guard text.utf8.contains(UInt8(ascii: "[")), text.contains(markerStart) else { return [] }
        return text.matches(of: /\[attachment\x20([0-9a-f]{32})\x20/).map { String($0.output.1) }
    }

    /// The Base64 in a value that has the form of ``json``.
    package static func base64(in value: JSONValue) -> String? {
        let text: String? =
            switch value["type"]?.string {
            case "image": value["data"]?.string
            case "resource": value["resource"]?["blob"]?.string
            default: nil
            }
        let start: Data? = text.flatMap { Data(base64Encoded: Data($0.utf8.prefix(16))) }
        return start.flatMap(mediaType) == nil ? nil : text
    }

    /// Takes the attachments out of a tool's result.
    /// - Returns: the result with markers in their places.
    package static func extract(from result: JSONValue) -> (result: JSONValue, attachments: [ModelAttachment]) {
        var found: [ModelAttachment] = []
        func replaced(_ value: JSONValue) -> JSONValue {
            guard let text = base64(in: value) else { return value }
            do throws(RunError) {
                let attachment: ModelAttachment = try ModelAttachment(base64: text)
                found.append(attachment)
                return .string(attachment.marker)
            } catch {
                return .string("[a file is left out: \(error)]")
            }
        }
        let marked: JSONValue = result.array.map { .array($0.map(replaced)) } ?? replaced(result)
        return (marked, found)
    }

    /// The ids of the markers that ``extract(from:)`` has put into a result.
    static func ids(inResult result: JSONValue) -> [String] {
        (result.array ?? [result]).compactMap(\.string).filter { $0.utf8.starts(with: markerStart.utf8) }.flatMap(ids)
    }
}

extension Message {
    var attachmentIDs: [String] {
        switch self {
        case .user(let text), .tool(_, let text): ModelAttachment.ids(in: text)
        case .system, .assistant: []
        }
    }
}

extension [ModelAttachment] {
    /// In Base64 they stay below the 32 MB that Anthropic's API accepts.
    package static let requestBytes: Int = 20 << 20

    /// The last ones that fit into one request. The model sees only the markers of the others.
    package var newest: [ModelAttachment] {
        var left: Int = Self.requestBytes
        var seen: Set<String> = []
        let kept: [ModelAttachment] = reversed().filter { seen.insert($0.id).inserted }.prefix { attachment in
            left -= attachment.bytes.count
            return left >= 0
        }
        return kept.reversed()
    }

    /// Those that a text mentions.
    package func marked(in text: String) -> [ModelAttachment] { filter { text.contains($0.marker) } }
}
