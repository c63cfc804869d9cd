/// The tags and texts of an XML file, in order. Names are without their prefixes, which programs choose differently.
struct XMLMarkup: Sequence, IteratorProtocol {
    struct Tag {
        let name: String
        fileprivate let attributes: ArraySlice<UInt8>

        /// The value of an attribute, as it is written.
        subscript(_ name: String) -> String? {
            var rest = attributes
            while let equals = rest.firstIndex(of: UInt8(ascii: "=")) {
                let key = rest[..<equals].split(whereSeparator: { $0 <= 0x20 || $0 == UInt8(ascii: ":") }).last
                let value = rest[(equals + 1)...].drop { $0 <= 0x20 }
                guard let quote = value.first, let end = value.dropFirst().firstIndex(of: quote) else { return nil }
                if let key, key.elementsEqual(name.utf8) {
                    return String(decoding: value.dropFirst()[..<end], as: UTF8.self)
                }
                rest = rest[(end + 1)...]
            }
            return nil
        }
    }

    enum Part {
        /// An element without content also has an `end`.
        case start(Tag)
        case end(String)
        /// Still with entities such as `&amp;`.
        case text(ArraySlice<UInt8>)
    }

    private let xml: [UInt8]
    private var place = 0
    private var emptyElement: String?

    init(_ bytes: [UInt8]) throws(DocumentError) {
        // Nearly all programs write UTF-8.
        xml =
            bytes.starts(with: [0xFE, 0xFF]) || bytes.starts(with: [0xFF, 0xFE])
            ? try TextDecoder(TextEncoding(markOf: bytes) ?? .utf8).decode(bytes, isLast: true) : bytes
    }

    mutating func next() -> Part? {
        if let name = emptyElement {
            emptyElement = nil
            return .end(name)
        }
        while place < xml.count {
            guard xml[place] == UInt8(ascii: "<") else {
                let end = xml[place...].firstIndex(of: UInt8(ascii: "<")) ?? xml.count
                defer { place = end }
                return .text(xml[place..<end])
            }
            if follows("<![CDATA[") {
                let start = place + 9
                let end = skip(to: "]]>")
                let text = xml[start..<Swift.max(start, end - 3)]
                return .text(Array(HTMLWriter.escaped(String(decoding: text, as: UTF8.self)).utf8)[...])
            }
            if follows("<!--") {
                _ = skip(to: "-->")
            } else if follows("<!") || follows("<?") {
                _ = skip(to: ">")
            } else {
                return tag()
            }
        }
        return nil
    }

    /// Leaves out the rest of an element whose start was the last part.
    mutating func skip(_ name: String) {
        var depth = 1
        while depth > 0, let part = next() {
            switch part {
            case .start(let tag) where tag.name == name: depth += 1
            case .end(name): depth -= 1
            default: break
            }
        }
    }

    private mutating func tag() -> Part {
        var end = place + 1
        var quote: UInt8?
        while end < xml.count, quote != nil || xml[end] != UInt8(ascii: ">") {
            if let open = quote {
                if xml[end] == open { quote = nil }
            } else if xml[end] == UInt8(ascii: "\"") || xml[end] == UInt8(ascii: "'") {
                quote = xml[end]
            }
            end += 1
        }
        var tag = xml[place + 1..<end]
        place = Swift.min(end + 1, xml.count)
        let isEnd = tag.first == UInt8(ascii: "/")
        if isEnd { tag = tag.dropFirst() }
        let isEmpty = tag.last == UInt8(ascii: "/")
        if isEmpty { tag = tag.dropLast() }
        let full = tag.prefix { $0 > 0x20 }
        let local = full.split(separator: UInt8(ascii: ":")).last ?? full
        let name = String(decoding: local, as: UTF8.self)
        if isEnd { return .end(name) }
        if isEmpty { emptyElement = name }
        return .start(Tag(name: name, attributes: tag[full.endIndex...]))
    }

    private func follows(_ text: StaticString) -> Bool {
        xml[place...].starts(with: UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    private mutating func skip(to end: String) -> Int {
        place = xml[place...].firstRange(of: Array(end.utf8))?.upperBound ?? xml.count
        return place
    }
}
