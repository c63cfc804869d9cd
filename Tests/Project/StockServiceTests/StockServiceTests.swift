import Checkout
import Foundation
import HoldfastCluster
import HoldfastHTTP
import HoldfastLocks
import HoldfastProcess
import Testing

/// `make test-service` sets STOCK_SERVICE to a program that it has built outside the checkout.
@Suite("The example service", .timeLimit(.minutes(2))) struct StockServiceTests {
    private static let program =
        ProcessInfo.processInfo.environment["STOCK_SERVICE"]
        ?? URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        .appending(path: "StockService").path

    @Test func itServesOrdersAndDeliveriesOnceAndStopsInOrder() async throws {
        try await withTemporaryCluster(nodes: 3) { cluster in
            _ = try await LockCluster.initialize(LockClusterConfiguration(urls: cluster.nodeURLs))
            var command = Command(Self.program, [])
            command.environment = .inheritAnd([
                "HOLDFAST_STORE": cluster.storeURLs[0], "HOLDFAST_NODES": cluster.nodeURLs.joined(separator: ","),
                "PORT": "0", "OPENAI_API_KEY": "",
            ])
            command.error = .pipe
            let service = try await ChildProcess.start(command)
            var log = ""
            while !log.contains(/listening on .*:\d+\n/), let piece = try await service.error?.read() {
                log += String(decoding: piece, as: UTF8.self)
            }
            let port = try #require(log.firstMatch(of: /listening on .*:(\d+)\n/), "\(log)").output.1
            var configuration = HTTPConfiguration()
            configuration.usesProxyFromEnvironment = false
            let http = HTTPClient(configuration)
            func send(_ method: HTTPMethod, _ path: String) async throws -> String {
                try await http.send(HTTPRequest(method, "http://127.0.0.1:\(port)/\(path)")).text
            }

            for _ in 0..<2 { #expect(try await send(.put, "stock/chair/orders/1") == "9 left\n") }
            for order in 2...10 { _ = try await send(.put, "stock/chair/orders/\(order)") }
            #expect(try await send(.put, "stock/chair/orders/11").contains("chair is sold out"))
            for _ in 0..<2 { #expect(try await send(.put, "deliveries/1") == "completed\n") }
            #expect(try await send(.get, "stock/chair") == "5 left\n")
            let metrics = try await send(.get, "metrics")
            #expect(metrics.contains("holdfast_job") && metrics.contains("holdfast_lock"), "\(metrics)")

            service.signal(.terminate)
            log += String(decoding: try await service.error?.readAll() ?? [], as: UTF8.self)
            #expect(await service.wait().isSuccess, "\(log)")
            #expect(log.contains("/stock/chair/orders/1"))
        }
    }

    @Test func theGuideShowsItsCode() throws {
        func text(_ path: String) throws -> String {
            try String(contentsOf: Checkout.root.appending(path: path), encoding: .utf8)
        }
        func squeezed(_ text: some StringProtocol) -> String {
            text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }
        let source = squeezed(
            try text("Examples/StockService/Stock.swift") + text("Examples/StockService/StockService.swift"))
        let section = try text("docs/swift/first-service.md").components(separatedBy: "\n## ")[1]
        let blocks = section.components(separatedBy: "```").filter { $0.hasPrefix("swift\n") }
        #expect(blocks.count == 3)
        for block in blocks { #expect(source.contains(squeezed(block.dropFirst(6))), "not in the example:\n\(block)") }
    }
}
