/// What Python's `json` writes although JSON does not allow it, or although Foundation cannot read it.
enum JSONFlaw: Hashable {
    /// `NaN`, `Infinity` or `-Infinity`.
    case number(String)
    /// One half of a surrogate pair, such as `\ud83d`: half an emoji.
    case surrogate(String)
    /// Too many lists and objects within each other.
    case depth

    /// The first flaw in a text that is JSON otherwise.
    /// - Parameter levels: How many lists and objects can stand within each other. Foundation reads 512.
    static func find(in json: [UInt8], levels: Int = 512) -> JSONFlaw? {
        json.withUnsafeBufferPointer { bytes in
            var (depth, isText, place) = (0, false, 0)
            while place < bytes.count {
                switch bytes[place] {
                case UInt8(ascii: "\""): isText.toggle()
                case UInt8(ascii: "\\") where isText:
                    if let unit = unit(bytes, at: place), (0xD800...0xDFFF).contains(unit) {
                        guard unit < 0xDC00, let next = self.unit(bytes, at: place + 6),
                            (0xDC00...0xDFFF).contains(next)
                        else { return .surrogate("\\u" + String(unit, radix: 16)) }
                        place += 6
                    }
                    place += 1
                case _ where isText: break
                case UInt8(ascii: "["), UInt8(ascii: "{"):
                    depth += 1
                    if depth > levels { return .depth }
                case UInt8(ascii: "]"), UInt8(ascii: "}"): depth -= 1
                case UInt8(ascii: "N"): return .number("NaN")
                case UInt8(ascii: "I"): return .number("Infinity")
                default: break
                }
                place += 1
            }
            return nil
        }
    }

    /// The UTF-16 code unit of an escape `\uXXXX`.
    private static func unit(_ bytes: UnsafeBufferPointer<UInt8>, at place: Int) -> UInt16? {
        guard place + 6 <= bytes.count, bytes[place] == UInt8(ascii: "\\"), bytes[place + 1] == UInt8(ascii: "u") else {
            return nil
        }
        return UInt16(String(decoding: bytes[(place + 2)..<(place + 6)], as: UTF8.self), radix: 16)
    }
}

extension JSONFlaw: CustomStringConvertible {
    var description: String {
        switch self {
        case .number(let name):
            "an argument of the job is \(name), which JSON does not have: let the producer send null or a text instead"
        case .surrogate(let escape):
            "a text in the job's arguments has half of a surrogate pair (\(escape)), such as half an emoji, which is "
                + "not valid Unicode: let the producer remove it"
        case .depth:
            "the job's arguments have more than \(JobPayload.maximumDepth) lists and objects within each other: let "
                + "the producer send them as a text"
        }
    }
}
