import Checkout
import Foundation
import HoldfastAgents
import HoldfastJobs
import HoldfastTesting
import HoldfastWorkflows
import TestWorld
import Testing

/// The first two readers wait for each other.
private actor Stock {
    private var counts = ["tea": 1]
    private let reads = Log<Void>()

    func count(of item: String) async -> Int {
        let count = counts[item] ?? 0
        reads.add(())
        await reads.wait { $0.count >= 2 }
        return count
    }

    func set(_ item: String, to count: Int) { counts[item] = count }
}

/// The code of docs/python/shared-state.md, compiled and run.
@Suite(.timeLimit(.minutes(2))) struct SharedStateGuideTests {
    @Test func onlyOneRunGetsTheLastItem() async throws {
        let stock = Stock()
        let take = Workflow("take") { (run, item: String) -> Bool in
            let name: NameTemplate = "stock/\(item)"
            while true {
                let left = try await run.step("look", .pure, with: item, names: SharedNames(reads: [name])) { item, _ in
                    await stock.count(of: item)
                }
                if left == 0 { return false }
                do {
                    try await run.step("take", .idempotent, with: item, names: SharedNames(writes: [name])) { item, _ in
                        await stock.set(item, to: left - 1)
                    }
                    return true
                } catch let failure as StepFailure where failure.conflict != nil {
                    continue
                }
            }
        }
        try await TestCluster.with { cluster in
            var handlers = HandlerRegistry()
            cluster.runs.serve(in: &handlers, workflows: take)
            for id in ["a", "b"] { try await cluster.runs.start(take, "tea", id: id) }
            var results: Set<Bool?> = []
            try await cluster.withWorker(handlers) {
                for id in ["a", "b"] {
                    results.insert(try await cluster.runs.result(of: id, take, patience: .seconds(60)))
                }
            }
            #expect(results == [true, false])
        }
    }

    @Test func theGuideShowsThisCode() throws {
        func words(_ text: some StringProtocol) -> String {
            text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }
        let source = URL(filePath: #filePath)
        let guide = Checkout.root.appending(path: "docs/python/shared-state.md").standardized
        let blocks = try String(contentsOf: guide, encoding: .utf8).components(separatedBy: "```")
            .filter { $0.hasPrefix("swift\n") }
        let code = words(try String(contentsOf: source, encoding: .utf8))
        #expect(blocks.count == 1 && blocks.allSatisfy { code.contains(words($0.dropFirst(6))) })
    }
}
