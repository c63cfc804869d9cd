import HoldfastCrypto

/// An entry of `P:hf:stream:ID`.
///
/// Its data is a short JSON array, because there is one for each token: `["t", part, text]`,
/// `["c", part, name, data]`, `["v", part]` or `["g"]`. The first two may be encrypted.
package struct StreamEntry: Sendable, Hashable {
    let id: StreamCursor.Mark
    /// How many entries the journal had when this one was written. Readers merge the two by it.
    let journalLength: Int
    let content: RunStreamEvent.Content

    /// A piece of an agent's answer, for readers that know neither parts nor voids. Nil for other entries.
    package var answerText: String? {
        if case .text(let text, let part) = content, AnswerOutput.isOriginal(part: part) { text } else { nil }
    }
}

extension StreamEntry {
    /// - Parameter line: The number, the time, the journal's length and the data, separated by spaces.
    init?(line: ArraySlice<UInt8>, of run: String, _ cipher: StoreCipher) throws(RunError) {
        let fields: [ArraySlice<UInt8>] = line.split(separator: UInt8(ascii: " "), maxSplits: 3)
        let numbers: [Int] = fields.prefix(3).compactMap { Int(String(decoding: $0, as: UTF8.self)) }
        guard fields.count == 4, numbers.count == 3 else { return nil }
        (id, journalLength) = (StreamCursor.Mark(number: numbers[0], time: numbers[1]), numbers[2])
        let clear: [UInt8] = try cipher.open(Array(fields[3]), for: .stream(of: run), as: .text)
        let data: [JSONValue] = (try? JSONValue(bytes: clear))?.array ?? []
        content =
            switch (data.first?.string, data.count) {
            case ("t", 3): .text(data[2].string ?? "", part: data[1].string ?? "")
            case ("c", 4): .custom(name: data[2].string ?? "", data: data[3], part: data[1].string ?? "")
            case ("v", 2): .void(part: data[1].string ?? "")
            default: .gap
            }
    }

    static func all(in lines: ArraySlice<UInt8>, of run: String, _ cipher: StoreCipher) throws(RunError)
        -> [StreamEntry]
    {
        var entries: [StreamEntry] = []
        var rest: ArraySlice<UInt8> = lines
        while !rest.isEmpty {
            let length: Int = rest.length(before: "\n")
            if let entry = try StreamEntry(line: rest.prefix(length), of: run, cipher) { entries.append(entry) }
            rest = rest.dropFirst(length + 1)
        }
        return entries
    }
}
