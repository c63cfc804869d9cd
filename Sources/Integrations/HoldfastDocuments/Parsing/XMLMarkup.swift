import CFileFormats
import Glibc

/// The tags and texts of an XML file in order, read by Expat. Names are without their prefixes, which programs choose
/// differently.
final class XMLMarkup {
    struct Tag {
        let name: String
        fileprivate var attributes: [(name: String, value: String)] = []

        subscript(_ name: String) -> String? { attributes.first { $0.name == name }?.value }
    }

    enum Part {
        /// An element without content also has an `end`.
        case start(Tag)
        case end(String)
        /// A text may come in several parts.
        case text(String)
    }

    private static let deepest = 1000
    /// Expat pauses after so many parts, so that those of a large file are never in memory together.
    private static let batchSize = 256

    private let parser = XML_ParserCreate("UTF-8")
    private var status = XML_STATUS_OK
    private var parts: ArraySlice<Part> = []
    private var depth = 0

    init(_ xml: [UInt8]) {
        XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        XML_SetStartElementHandler(parser) { markup, name, attributes in
            var tag = Tag(name: localName(name))
            var pair = attributes
            while let key = pair?[0], let value = pair?[1] {
                tag.attributes.append((localName(key), String(cString: value)))
                pair = pair?.advanced(by: 2)
            }
            owner(markup).add(.start(tag), depthChange: 1)
        }
        XML_SetEndElementHandler(parser) { owner($0).add(.end(localName($1)), depthChange: -1) }
        XML_SetCharacterDataHandler(parser) {
            owner($0).add(.text(String(decoding: UnsafeRawBufferPointer(start: $1, count: Int($2)), as: UTF8.self)))
        }
        // No office program declares entities, and with them a small file could name other files or fill the memory.
        XML_SetEntityDeclHandler(parser) { markup, _, _, _, _, _, _, _, _ in XML_StopParser(owner(markup).parser, 0) }
        if xml.isEmpty { return }
        status = xml.withUnsafeBytes {
            XML_Parse(parser, $0.bindMemory(to: CChar.self).baseAddress, Int32($0.count), 1)
        }
    }

    deinit { XML_ParserFree(parser) }

    /// - Throws: ``DocumentError`` with `unreadable`.
    func next() throws(DocumentError) -> Part? {
        if parts.isEmpty, status == XML_STATUS_SUSPENDED {
            parts = []
            status = XML_ResumeParser(parser)
        }
        guard status == XML_STATUS_ERROR else { return parts.popFirst() }
        let code = XML_GetErrorCode(parser)
        let reason =
            code == XML_ERROR_ABORTED
            ? "it declares entities, or is nested deeper than \(Self.deepest)" : String(cString: XML_ErrorString(code))
        throw DocumentError(
            .unreadable, "its XML cannot be read at line \(XML_GetCurrentLineNumber(parser)): \(reason)")
    }

    /// The next start tag with this name.
    func next(_ name: String) throws(DocumentError) -> Tag? {
        while let part = try next() {
            if case .start(let tag) = part, tag.name == name { return tag }
        }
        return nil
    }

    /// Leaves out the rest of the element whose start was the last part.
    func skip() throws(DocumentError) {
        var open = 1
        while open > 0, let part = try next() {
            if case .start = part { open += 1 }
            if case .end = part { open -= 1 }
        }
    }

    private func add(_ part: Part, depthChange: Int = 0) {
        parts.append(part)
        depth += depthChange
        if depth > Self.deepest { XML_StopParser(parser, 0) }
        if parts.count == Self.batchSize { XML_StopParser(parser, 1) }
    }
}

private func owner(_ userData: UnsafeMutableRawPointer?) -> XMLMarkup { unsafeBitCast(userData, to: XMLMarkup.self) }

private func localName(_ name: UnsafePointer<CChar>?) -> String {
    name.map { String(cString: strrchr($0, Int32(UInt8(ascii: ":"))).map { UnsafePointer($0 + 1) } ?? $0) } ?? ""
}
