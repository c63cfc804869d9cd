extension UnsafeBufferPointer<UInt8> {
    /// The index of the first quote, backslash or control character from `start` on, or the end.
    ///
    /// It tests eight bytes at once, because a text of many megabytes must not hold up its thread.
    func endOfPlainText(from start: Int) -> Int {
        guard let base = baseAddress.map(UnsafeRawPointer.init) else { return start }
        let (end, ones, highBits): (Int, UInt64, UInt64) = (count, 0x0101_0101_0101_0101, 0x8080_8080_8080_8080)
        var index: Int = start
        while index &+ 8 <= end {
            let word: UInt64 = base.loadUnaligned(fromByteOffset: index, as: UInt64.self)
            // A subtraction sets the high bit of an ASCII byte only if that byte, or one before it, is too small.
            let quotes: UInt64 = (word ^ 0x2222_2222_2222_2222) &- ones
            let backslashes: UInt64 = (word ^ 0x5C5C_5C5C_5C5C_5C5C) &- ones
            let controls: UInt64 = word &- 0x2020_2020_2020_2020
            if (quotes | backslashes | controls) & (word ^ highBits) & highBits != 0 { break }
            index &+= 8
        }
        while index < end, self[index] >= 0x20, self[index] != 0x22, self[index] != 0x5C { index += 1 }
        return index
    }

    /// A slice would be copied byte by byte.
    func part(_ range: Range<Int>) -> UnsafeBufferPointer<UInt8> { UnsafeBufferPointer(rebasing: self[range]) }
}
