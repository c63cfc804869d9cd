import HoldfastRuntime
import Synchronization
import Testing

@testable import HoldfastRunCore
@testable import HoldfastValues

@Suite struct BasisLogTests {
    private static let names = ["order/1", "order/2", "order/2/note", "stock"]
    private static let list = ReadSet.key(ofPrefix: "order/")

    /// Branches that read, write and fail in any order. Beside the table, each open call has a whole copy of the reads,
    /// and every write changes all those copies.
    private struct Branches {
        var random: SeededGenerator
        var table = CallTable(caller: .program)
        var copies: [ReadSet] = []
        var stamps: [String: Int] = [:]
        var changes = 0

        mutating func roll(_ sides: Int) -> Int { Int.random(in: 0..<sides, using: &random) }

        mutating func apply(_ event: RunEvent) { table.apply(event, at: WallTime(microseconds: 0)) }

        func version(_ name: String) -> NameVersion { NameVersion(stamps: ["\(stamps[name, default: 0])"]) }

        mutating func ask() {
            var call = ToolCall(id: "", tool: "step", arguments: "{}")
            call.author = Author(["", "a", "b", "a/c"][roll(4)])
            copies.append(table.reads)
            apply(.joined([call], seen: 0))
        }

        mutating func end(_ index: Int) {
            let (place, author, name) = (table.place(index), table.author(of: index), names[roll(names.count)])
            var observation = CallObservation()
            var read = NameRead(version: version(name), tool: "get")
            (read.source, read.answer, read.digest) = ("get", "\(index)", "old")
            switch roll(4) {
            case 0: return apply(.ended(place, .failed("a bug"), spent: TokenUsage()))
            case 1: observation.reads = [name: [read]]
            case 2:
                (read.prefix, read.version) = ("order/", .lost)
                observation.reads = [list: [read]]
            default:
                let before = version(name)
                stamps[name, default: 0] += 1
                var write = CallObservation.Write(claims: [], before: [name: before], needs: [], after: version(name))
                for read in copies[index].reads(of: name, by: author, before: "") where roll(2) == 0 {
                    write.digests[read.id(for: name)] = "after \(index)"
                }
                observation.write = write
            }
            apply(.observed(place, observation))
            apply(.ended(place, .succeeded(.null), spent: TokenUsage()))
            for open in table.openIndexes {
                let before = copies[open]
                copies[open].apply(writesOf: observation, by: author)
                if copies[open] != before { changes += 1 }
            }
        }

        mutating func step() {
            let failed = table.current.indices.filter { table[$0].outcome == .failed("a bug") }
            if roll(8) == 0, let index = failed.randomElement(using: &random) {
                apply(.parked(reason: "a bug", repeating: [table.place(index)]))
            } else if roll(2) == 0, let index = table.openIndexes.randomElement(using: &random) {
                end(index)
            } else {
                ask()
            }
        }
    }

    @Test func aCallRestsOnTheSameReadsAsIfEachWriteHadVisitedIt() {
        var changes = 0
        for seed in 0..<UInt64(40) {
            var branches = Branches(random: SeededGenerator(seed: seed))
            branches.table.append([CallTable.Call(wanted: ToolCall(id: "", tool: "step", arguments: "{}"))])
            branches.copies = [ReadSet()]
            branches.ask()
            for _ in 0..<60 {
                branches.step()
                guard let index = branches.table.openIndexes.randomElement(using: &branches.random) else { continue }
                let author = branches.table.author(of: index)
                for name in Self.names {
                    let found = branches.table.basis(of: index, for: [name]).restricted(to: [name], author)
                    #expect(found == branches.copies[index].restricted(to: [name], author), "seed \(seed)")
                }
            }
            changes += branches.changes
        }
        #expect(changes > 100)
    }

    @Test func aCallAppliesOnlyTheLaterChangesOfItsOwnNames() {
        let applied = Mutex(0)
        var log = BasisLog()
        func writeAll() {
            for order in 0..<1000 { log.add(to: ["order/\(order)"]) { _ in applied.withLock { $0 += 1 } } }
        }
        writeAll()
        let basis = log.basis(ReadSet())
        writeAll()
        _ = log.reads(of: basis, for: ["order/7"])
        #expect(applied.withLock { $0 } == 1)
    }
}
