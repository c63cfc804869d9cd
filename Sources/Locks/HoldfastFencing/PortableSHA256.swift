/// SHA-256 (FIPS 180-4) in Swift, for short texts such as keys. It spares a program that needs only locks from linking
/// libcrypto, which `HoldfastCrypto` uses for data of any size.
enum PortableSHA256 {
    private static let primes: [Int] = (2...311).filter { number in !(2..<number).contains(where: number.isMultiple) }
    private static let initialState: [UInt32] = primes.prefix(8).map { fraction(ofRoot: 2, of: $0) }
    private static let roundConstants: [UInt32] = primes.map { fraction(ofRoot: 3, of: $0) }

    /// The digest as 64 lower-case hexadecimal digits.
    static func hex(of text: String) -> String {
        var message: [String.UTF8View.Element] = Array(text.utf8) + [0x80]
        while message.count % 64 != 56 { message.append(0) }
        withUnsafeBytes(of: UInt64(text.utf8.count * 8).bigEndian) { message += $0 }
        let words: [UInt32] = stride(from: 0, to: message.count, by: 4).map { start in
            message[start..<start + 4].reduce(UInt32.zero) { $0 << 8 | UInt32($1) }
        }
        var state: [UInt32] = initialState
        for start in stride(from: 0, to: words.count, by: 16) { compress(words[start..<start + 16], into: &state) }
        return state.map { String(UInt64($0) + 0x1_0000_0000, radix: 16).dropFirst() }.joined()
    }

    private static func compress(_ block: ArraySlice<UInt32>, into state: inout [UInt32]) {
        var schedule: [UInt32] = Array(block)
        for round in 16..<64 {
            let early: UInt32 = schedule[round - 15]
            let late: UInt32 = schedule[round - 2]
            let first: UInt32 = rotations(of: early, 7, 18) ^ (early >> 3)
            let second: UInt32 = rotations(of: late, 17, 19) ^ (late >> 10)
            schedule.append([schedule[round - 16], schedule[round - 7], first, second].reduce(0, &+))
        }
        // The standard calls these eight words a to h.
        var work: [UInt32] = state
        for (constant, word) in zip(roundConstants, schedule) {
            let choice: UInt32 = work[6] ^ (work[4] & (work[5] ^ work[6]))
            let majority: UInt32 = work[1] ^ ((work[0] ^ work[1]) & (work[1] ^ work[2]))
            let sum: UInt32 = [work[7], rotations(of: work[4], 6, 11, 25), choice, constant, word].reduce(0, &+)
            work[3] &+= sum
            work = [sum &+ rotations(of: work[0], 2, 13, 22) &+ majority] + work.dropLast()
        }
        state = zip(state, work).map { $0 &+ $1 }
    }

    /// The exclusive or of the word's rotations to the right.
    private static func rotations(of word: UInt32, _ counts: UInt32...) -> UInt32 {
        counts.reduce(0) { result, count in
            let rotated: UInt32 = (word >> count) | (word << (32 - count))
            return result ^ rotated
        }
    }

    /// The first 32 bits behind the point of a root, by which the standard defines its constants.
    private static func fraction(ofRoot degree: Int, of number: Int) -> UInt32 {
        let scaled = UInt128(number) << (32 * degree)
        var root = UInt128.zero
        for bit in (0..<36).reversed() {
            let larger: UInt128 = root | (1 << bit)
            if repeatElement(larger, count: degree).reduce(1, *) <= scaled { root = larger }
        }
        return UInt32(truncatingIfNeeded: root)
    }
}
