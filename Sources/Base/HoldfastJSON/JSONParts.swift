/// Finds the parts of a valid JSON text without decoding them. So the arguments of a call keep every digit that the
/// producer wrote, and cost nothing.
package enum JSONParts {
    /// The elements of an array, or the members of an object, without the white space around them. Nil if it does not
    /// end. The result for other invalid JSON is undefined.
    package static func elements(_ json: ArraySlice<UInt8>) -> [ArraySlice<UInt8>]? {
        guard let open = json.firstIndex(where: { $0 == UInt8(ascii: "[") || $0 == UInt8(ascii: "{") }) else {
            return nil
        }
        var parts: [ArraySlice<UInt8>] = []
        var (depth, isText, start, index) = (0, false, open + 1, open)
        func close() {
            let part = trim(json[start..<index])
            if !part.isEmpty { parts.append(part) }
        }
        while index < json.endIndex {
            let byte = json[index]
            switch byte {
            case UInt8(ascii: "\\") where isText: index += 1
            case UInt8(ascii: "\""): isText.toggle()
            case _ where isText: break
            case UInt8(ascii: "["), UInt8(ascii: "{"): depth += 1
            case UInt8(ascii: "]"), UInt8(ascii: "}"):
                depth -= 1
                if depth == 0 {
                    close()
                    return parts
                }
            case UInt8(ascii: ",") where depth == 1:
                close()
                start = index + 1
            default: break
            }
            index += 1
        }
        return nil
    }

    /// The name and value of an object's member; nil if it is not one.
    package static func member(_ json: ArraySlice<UInt8>) -> (name: String, value: ArraySlice<UInt8>)? {
        guard json.first == UInt8(ascii: "\"") else { return nil }
        var index = json.startIndex + 1
        while index < json.endIndex, json[index] != UInt8(ascii: "\"") {
            index += json[index] == UInt8(ascii: "\\") ? 2 : 1
        }
        guard index < json.endIndex, let name = text(json[...index]) else { return nil }
        let rest = trim(json[(index + 1)...])
        return rest.first == UInt8(ascii: ":") ? (name, trim(rest.dropFirst())) : nil
    }

    /// The content of a JSON string; nil if it is not one.
    package static func text(_ json: ArraySlice<UInt8>) -> String? {
        guard json.count >= 2, json.first == UInt8(ascii: "\""), json.last == UInt8(ascii: "\"") else { return nil }
        if json.contains(UInt8(ascii: "\\")) { return (try? JSONValue(bytes: Array(json)))?.string }
        return String(decoding: json.dropFirst().dropLast(), as: UTF8.self)
    }

    private static func trim(_ json: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        // All white space between tokens has character codes up to that of the space.
        guard let first = json.firstIndex(where: { $0 > 32 }), let last = json.lastIndex(where: { $0 > 32 }) else {
            return json[json.endIndex...]
        }
        return json[first...last]
    }
}
