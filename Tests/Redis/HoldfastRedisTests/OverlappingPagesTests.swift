import HoldfastRedis
import Testing

@Suite struct OverlappingPagesTests {
    /// Workers take `taken` entries from the front after each of the first reads.
    @Test(arguments: [0, 1, 10, 11, 35], [0, 19, 20, 200])
    func everyEntryThatStaysIsSeenOnce(_ taken: Int, _ count: Int) {
        var list = (0..<count).map(String.init)
        var (pages, seen, reads) = (OverlappingPages(step: 10), [String](), 0)
        while let range = pages.range {
            seen += pages.unseen(in: Array(list.dropFirst(range.lowerBound).prefix(range.count)), id: \.self)
            reads += 1
            if reads <= 4 { list = Array(list.dropFirst(taken)) }
        }
        #expect(seen.suffix(list.count) == list[...] && Set(seen).count == seen.count)
        #expect(reads <= count / 10 + 8)
    }
}
