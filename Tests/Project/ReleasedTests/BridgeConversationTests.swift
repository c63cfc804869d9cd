import Foundation
import TestWorld
import Testing

@Suite("Clients of a released bridge keep working", .timeLimit(.minutes(5))) struct BridgeConversationTests {
    private static let name: String = "bridge.txt"

    /// A release promises every field that it sends, so its conversation must name them all.
    @Test func theReleasedConversationAndTodaysHold() async throws {
        let released: URL = Baseline.interface.appending(path: Self.name)
        try #require(try await difference(from: released) == "")
        let conversation: URL = PythonScript.directory.appending(path: Self.name)
        let isRecording: Bool = Baseline.recording != nil
        try #require(try await difference(from: conversation, isRecording ? ["--exact"] : []) == "")
        if isRecording { try Data(contentsOf: conversation).write(to: released) }
    }

    @Test(arguments: [
        (#""hello", "protocol": 1"#, #""ok": {"protocol": 1, "motto": "<text>"}"#, "ok.motto is missing"),
        (#""hello", "protocol": 1"#, #""ok": {"release": "<number>"}"#, "ok.release is"),
        (#""hello", "protocol": 1"#, #""ok": {"protocol": true}"#, "ok.protocol is 1"),
        (#""hello", "protocol": 1"#, #""ok": {"protocol": "$same", "release": "$same"}"#, "ok.release is"),
        (#""hello", "protocol": 1"#, #""event": "greeted""#, "event is missing"),
        (#""hello", "protocol": 0"#, #""error": {"code": "invalid"}"#, #"error.code is "version""#),
        (#""goodbye""#, #""ok": null"#, "ok is missing"),
    ]) func anotherReplyIsFound(_ request: String, _ reply: String, _ finding: String) async throws {
        let found: String = try await difference(request, reply)
        #expect(found.contains(finding), "\(found)")
    }

    @Test func aNewFieldPassesUntilItIsReleased() async throws {
        let (request, reply): (String, String) = (#""hello", "protocol": 1"#, #""ok": {"protocol": 1}"#)
        #expect(try await difference(request, reply) == "")
        #expect(try await difference(request, reply, ["--exact"]).contains("ok.release is new"))
    }

    private func difference(_ request: String, _ reply: String, _ options: [String] = []) async throws -> String {
        try await withTemporaryDirectory { directory in
            let file: URL = URL(filePath: "\(directory)/\(Self.name)")
            try Data("→ {\"id\": 1, \"op\": \(request)}\n← {\"id\": 1, \(reply)}\n".utf8).write(to: file)
            return try await difference(from: file, options)
        }
    }

    /// The first message of the built program that differs from a conversation. It is empty if none does.
    private func difference(from conversation: URL, _ options: [String] = []) async throws -> String {
        try await PythonScript.replay.output([BuiltModules.holdfast, conversation.path] + options)
    }
}
