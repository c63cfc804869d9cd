import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastChaos

/// An adapter that is slow to start is started again, and one that fails is not.
@Suite struct AdapterStartTests {
    private let answer = #"read line; echo '{"id": 1, "ok": {"protocol": 1, "library": "late"}}'; read line"#

    private func library(afterFirstStart first: String, within limits: [Duration]) async throws -> String? {
        try await withTemporaryDirectory { directory in
            let (process, answer) = try await AdapterProcess.opened(
                "if mkdir '\(directory)/first'; then \(first); fi; \(answer)", nodes: [], store: "",
                log: directory + "/log", within: limits, runtime: LiveRuntime())
            await process.stop()
            return answer.library
        }
    }

    @Test func aStartThatHangsIsRepeated() async throws {
        let limits: [Duration] = [.seconds(1), .seconds(30), .seconds(300)]
        #expect(try await library(afterFirstStart: "sleep 1000", within: limits) == "late")
    }

    @Test func aStartThatFailsIsReported() async throws {
        await #expect(throws: AdapterProcess.Broken.self) {
            try await library(afterFirstStart: "exit 3", within: [.seconds(300), .seconds(300)])
        }
    }
}
