import HoldfastAgents
import HoldfastRuntime
import Testing

@testable import HoldfastGateway

@Suite struct JournalTailTests {
    private static func entries(_ numbers: ClosedRange<Int>, bytes: Int = 1, isEnd: Bool = false) -> [SentEntry] {
        numbers.map { number in
            let text = String(repeating: "a", count: bytes)
            let event = isEnd ? RunEvent.finished(RunEnd(.completed, reason: text)) : .said(text, by: "")
            return SentEntry(RunEntry(number: number, at: WallTime(microseconds: 0), event: event))
        }
    }

    @Test func readersGetWhatFollowsTheirLastEntry() {
        var tail = JournalTail(Self.entries(3...5))
        #expect(tail.entries(after: 2)?.map(\.number) == [3, 4, 5])
        #expect(tail.entries(after: 4)?.map(\.number) == [5])
        #expect(tail.entries(after: 5)?.isEmpty == true && tail.entries(after: 9)?.isEmpty == true)
        #expect(tail.entries(after: 1) == nil, "an entry is missing")
        // Two reads at the same time bring the same entries.
        tail.append(Self.entries(5...7))
        tail.append(Self.entries(6...7))
        tail.append([])
        #expect(tail.entries(after: 4)?.map(\.number) == [5, 6, 7] && tail.last == 7)
    }

    @Test func theOldestEntriesGoFirstAndTheNewestStays() {
        var tail = JournalTail(Self.entries(1...1))
        tail.append(Self.entries(2...JournalTail.mostEntries + 10))
        #expect(tail.entries.count == JournalTail.mostEntries && tail.entries(after: 10)?.first?.number == 11)
        let last = tail.last
        tail.append(Self.entries(last + 1...last + 1, bytes: JournalTail.mostBytes))
        #expect(tail.entries.map(\.number) == [last + 1])
        tail.append(Self.entries(last + 2...last + 2))
        #expect(tail.entries.map(\.number) == [last + 2])
    }

    @Test func aRunIsOverUntilItIsContinued() {
        var tail = JournalTail(Self.entries(1...1, isEnd: true))
        #expect(tail.isOver)
        tail.append(Self.entries(2...2))
        #expect(!tail.isOver)
    }
}
