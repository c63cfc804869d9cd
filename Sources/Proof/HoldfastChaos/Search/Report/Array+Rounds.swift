extension Array {
    /// The lines of a story with each round of a polling client told once.
    /// - Parameters:
    ///   - key: Lines with equal keys count as repetitions.
    ///   - remark: Makes the line that replaces the repetitions, from the last line of the round and a text.
    package func foldingRounds<Key: Equatable>(
        by key: (Element) -> Key, remark: (Element, String) -> Element
    ) -> [Element] {
        let longestRound: Int = 24
        let keys: [Key] = map(key)
        var folded: [Element] = []
        var start: Int = 0
        func repetitions(of length: Int) -> Int {
            zip(keys[start...], keys.dropFirst(start + length)).prefix { $0 == $1 }.count / length
        }
        while start < count {
            guard let length = (1...longestRound).first(where: { repetitions(of: $0) > 1 }) else {
                folded.append(self[start])
                start += 1
                continue
            }
            let times: Int = repetitions(of: length)
            let subject: String = length == 1 ? "line repeats" : "\(length) lines repeat"
            folded += self[start..<start + length]
            folded.append(remark(self[start + length - 1], "(the last \(subject) \(times) more times)"))
            start += length * (times + 1)
        }
        return folded
    }
}
