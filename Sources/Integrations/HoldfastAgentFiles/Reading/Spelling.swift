/// Finds the word that somebody meant.
package enum Spelling {
    /// The known word that is nearest to `word`; nil if none is near.
    package static func nearest(to word: String, in known: [String]) -> String? {
        let wanted = Array(word.lowercased().prefix(64))
        let ranked = known.map { (word: $0, distance: distance(wanted, Array($0.lowercased()))) }
        guard let best = ranked.min(by: { ($0.distance, $0.word) < ($1.distance, $1.word) }) else { return nil }
        return best.distance <= max(1, min(word.count, best.word.count) / 3) ? best.word : nil
    }

    /// What to write instead: the nearest word, or all.
    static func advice(for word: String, in known: [String]) -> String {
        if let nearest = nearest(to: word, in: known) { return "did you mean '\(nearest)'?" }
        return "known here: \(known.joined(separator: ", "))"
    }

    /// Insertions, deletions, changes and swaps of neighbours.
    private static func distance(_ left: [Character], _ right: [Character]) -> Int {
        var before: [Int] = []
        var last = Array(0...right.count)
        for (row, character) in left.enumerated() {
            var next = [row + 1]
            for (column, other) in right.enumerated() {
                var cost = min(last[column + 1] + 1, next[column] + 1, last[column] + (character == other ? 0 : 1))
                if row > 0, column > 0, character == right[column - 1], left[row - 1] == other {
                    cost = min(cost, before[column - 1] + 1)
                }
                next.append(cost)
            }
            (before, last) = (last, next)
        }
        return last[right.count]
    }
}
