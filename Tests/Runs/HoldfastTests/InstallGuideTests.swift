import Checkout
import Foundation
import Holdfast
import HoldfastCluster
import Testing

/// The example of docs/swift.md is this target's own code, and it runs.
@Suite struct InstallGuideTests {
    @Test func theExampleIsTheOneThatRuns() throws {
        let here = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        let source = try String(contentsOf: here.appendingPathComponent("InstallGuideExample.swift"), encoding: .utf8)
        let guide = try String(contentsOf: Checkout.root.appending(path: "docs/swift.md"), encoding: .utf8)
        let begin = try #require(source.range(of: "// GUIDE begin\n"))
        let end = try #require(source.range(of: "// GUIDE end"))
        let code = source[begin.upperBound..<end.lowerBound]
        #expect(guide.contains("```swift\n\(code)```"), "copy the example into docs/swift.md")
    }

    @Test(.timeLimit(.minutes(2))) func theExampleDoesWhatItSays() async throws {
        try await withTemporaryCluster(nodes: 3, stores: 1) { cluster in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: cluster.nodeURLs))
            for _ in 0..<2 {
                try await publish("hello", edit: "edit 17", nodes: cluster.nodeURLs, store: cluster.storeURLs[0])
            }
            let store = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
            let page = try RedisResource("page", on: store)
            let text = try await page.raise(to: FencingToken(rawValue: 1000))
            #expect(text == Array("hello".utf8))
            await store.close()
        }
    }
}
