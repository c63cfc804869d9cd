import ArgumentParser
import Foundation
import HoldfastChaos

struct ChaosAdapterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "adapter", abstract: "Serve Holdfast's own locks to 'holdfast verify --adapter'.",
        discussion: """
            Reads requests from standard input, one JSON object per line, and writes the answers to standard output, \
            until standard input ends. This is the reference adapter with fencing tokens; \
            docs/reference/lock-checker.md describes the protocol.

            Examples:
              holdfast verify --adapter 'holdfast chaos adapter'
              holdfast verify --adapter 'holdfast chaos adapter --one-server'
            """)

    @Flag(help: "Lock on the first node alone, as on a store that is its own lock node.")
    var oneServer: Bool = false

    func run() async throws {
        let adapter = HoldfastAdapter(isOneServer: oneServer)
        for await line in Self.lines() { try Output.standard.line(await adapter.answer(line)) }
        await adapter.close()
    }

    /// Reading blocks: it has a thread of its own.
    private static func lines() -> AsyncStream<String> {
        let (lines, feed) = AsyncStream<String>.makeStream()
        let reader = Thread {
            while let line = readLine() { feed.yield(line) }
            feed.finish()
        }
        reader.start()
        return lines
    }
}
