/// Reads a call whose arguments are texts without escapes, whole numbers, truth values or null. Most calls are like
/// this; ``JSONScalar`` writes them.
///
/// Foundation's decoder would read the whole text twice, for the function's name and for the arguments, and create
/// several objects for each. That took a quarter of a worker's time for a job.
struct PlainCall {
    let function: String
    let arguments: [PlainArgument]
    let keywords: [String: PlainArgument]

    /// Nil for any other call and for invalid JSON. Foundation's decoder handles those.
    init?(_ json: [UInt8]) {
        let call = json.withUnsafeBufferPointer { bytes -> PlainCall? in
            var reader = PlainReader(bytes)
            return reader.call()
        }
        guard let call else { return nil }
        self = call
    }

    fileprivate init(function: String, arguments: [PlainArgument], keywords: [String: PlainArgument]) {
        self.function = function
        self.arguments = arguments
        self.keywords = keywords
    }

    /// - Throws: An error if Foundation's decoder has to convert a value or explain what is wrong.
    func bind<Arguments: Decodable>(to type: Arguments.Type) throws -> Arguments {
        try ArgumentsDecoder.Call(list: PlainArgument.null, positional: arguments, named: keywords).bind(to: type)
    }
}

private struct PlainReader {
    private let bytes: UnsafeBufferPointer<UInt8>
    private var place = 0

    init(_ bytes: UnsafeBufferPointer<UInt8>) { self.bytes = bytes }

    mutating func call() -> PlainCall? {
        guard take("["), let function = text(), take(","), argument() == .null, take(","), take("[") else { return nil }
        var arguments: [PlainArgument] = []
        while !take("]") {
            guard arguments.isEmpty || take(","), let argument = argument() else { return nil }
            arguments.append(argument)
        }
        guard take(","), take("{") else { return nil }
        var keywords: [String: PlainArgument] = [:]
        while !take("}") {
            guard keywords.isEmpty || take(","), let name = text(), take(":"), let argument = argument(),
                keywords.updateValue(argument, forKey: name) == nil
            else { return nil }
        }
        guard take("]") else { return nil }
        skipSpace()
        return place == bytes.count ? PlainCall(function: function, arguments: arguments, keywords: keywords) : nil
    }

    private mutating func skipSpace() {
        while place < bytes.count, [0x20, 0x0A, 0x0D, 0x09].contains(bytes[place]) { place += 1 }
    }

    /// Skips this character if it comes next.
    private mutating func take(_ character: Unicode.Scalar) -> Bool {
        skipSpace()
        guard place < bytes.count, bytes[place] == UInt8(ascii: character) else { return false }
        place += 1
        return true
    }

    private mutating func argument() -> PlainArgument? {
        skipSpace()
        guard place < bytes.count else { return nil }
        return switch bytes[place] {
        case UInt8(ascii: "\""): text().map(PlainArgument.text)
        case UInt8(ascii: "t"): word("true", .flag(true))
        case UInt8(ascii: "f"): word("false", .flag(false))
        case UInt8(ascii: "n"): word("null", .null)
        default: number().map(PlainArgument.number)
        }
    }

    private mutating func text() -> String? {
        guard take("\"") else { return nil }
        let start = place
        while place < bytes.count, bytes[place] >= 0x20, bytes[place] != UInt8(ascii: "\\") {
            place += 1
            if bytes[place - 1] == UInt8(ascii: "\"") {
                return String(validating: bytes[start..<(place - 1)], as: UTF8.self)
            }
        }
        return nil
    }

    private mutating func word(_ word: String, _ argument: PlainArgument) -> PlainArgument? {
        guard bytes[place...].starts(with: word.utf8) else { return nil }
        place += word.utf8.count
        return argument
    }

    /// Reads at most 18 digits, which always fit. Nil for any other form of a number.
    private mutating func number() -> Int? {
        let isNegative = bytes[place] == UInt8(ascii: "-")
        if isNegative { place += 1 }
        let start = place
        var number = 0
        while place < bytes.count, place - start < 18, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(bytes[place]) {
            number = number * 10 + Int(bytes[place] - UInt8(ascii: "0"))
            place += 1
        }
        let isCanonical = place > start && (bytes[start] != UInt8(ascii: "0") || (place == start + 1 && !isNegative))
        return isCanonical ? (isNegative ? -number : number) : nil
    }
}
