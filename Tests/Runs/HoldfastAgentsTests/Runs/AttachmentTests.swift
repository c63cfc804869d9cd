import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore

/// Pictures, PDFs and long results.
@Suite(.timeLimit(.minutes(1))) struct AttachmentTests {
    private let picture: ModelAttachment
    private let paper: ModelAttachment

    init() throws {
        picture = try ModelAttachment([0x89, 0x50, 0x4E, 0x47] + Array("picture of a receipt".utf8))
        paper = try ModelAttachment(Array("%PDF-1.7 an invoice".utf8))
    }

    @Test func filesAreStoredOnceAndReachOnlyTheirThread() async throws {
        try await RunFixture.with { fixture in
            let shown = Log<[ModelAttachment]>()
            let scan = tool("scan", CallLog()) { _, _ in ["one page", paper.json] }
            let model = ClosureModel { request in
                shown.add(request.attachments)
                let call = ToolCall(id: "c", tool: "scan", arguments: "{}")
                return shown.all.count == 1 ? ModelResponse(text: nil, calls: [call]) : ModelResponse(text: "end")
            }
            let agent = Agent(model: model, tools: try ToolSet([scan]))
            var request = RunRequest(agent: "test", input: "Look.", thread: "t")
            request.attachments = [picture]
            _ = try await fixture.runs.run(request, id: "r") { _ in agent }
            try await fixture.run(agent, "Again.", id: "next", thread: "t")
            try await fixture.run(agent, picture.marker, id: "stranger", thread: "other")
            #expect(shown.all == [[picture], [picture, paper], [picture, paper], []])
            #expect(try await fixture.keys(containing: "an invoice") == ["rq:hf:files:r"])
            #expect(try await fixture.keys(containing: paper.base64) == [])
            #expect(try await fixture.runs.fork("r", at: 1).request.attachments == [picture, paper])
            try await fixture.runs.delete("r")
            #expect(try await fixture.keys(containing: "a receipt") == [])
        }
    }

    @Test func otherFilesAndLargeOnesAreRefused() {
        #expect(throws: RunError.self) { try ModelAttachment(Array("MZ".utf8)) }
        #expect(throws: RunError.self) {
            try ModelAttachment(paper.bytes + [UInt8](repeating: 0, count: ModelAttachment.maximumBytes))
        }
    }

    @Test func eachAPIGetsTheFilesInItsForm() {
        var request = ModelRequest(messages: [
            .user(picture.marker), .assistant(text: nil, calls: [ToolCall(id: "c", tool: "scan", arguments: "{}")]),
            .tool(callID: "c", content: paper.marker),
        ])
        request.attachments = [picture, paper]

        let dialect = AnthropicDialect(baseURL: "")
        let turns = AnthropicWire(model: "m", streams: false, outputLimit: 9, dialect: dialect).body(request)[
            "messages"]
        #expect(turns?[0]?["content"]?[0]?["source"]?["data"] == .string(picture.base64))
        #expect(turns?[2]?["content"]?[0]?["content"]?[1]?["type"] == "document")

        let items = ResponsesWire(model: "m", streams: false).body(request)["input"]
        #expect(items?[0]?["content"]?[1]?["image_url"] == .string(picture.dataURL))
        #expect(items?[2]?["output"]?[1]?["file_data"] == .string(paper.dataURL))

        let chat = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: ""))["messages"]
        #expect(chat?[0]?["content"]?[1]?["image_url"]?["url"] == .string(picture.dataURL))
        #expect(chat?[2]?["content"] == .string(paper.marker))
        #expect(chat?.array?.last?["content"]?[1]?["file"]?["file_data"] == .string(paper.dataURL))
    }

    @Test(arguments: [true, false]) func aModelReadsALongResultToItsEnd(isDurable: Bool) async throws {
        let whole = (0..<300).map { "\($0)äö€" }.joined()
        let model = ClosureModel { request in
            let parts = request.messages.compactMap { if case .tool(_, let text) = $0 { text } else { nil } }
            let id = "c\(parts.count)"
            guard let last = parts.last else {
                return ModelResponse(text: nil, calls: [ToolCall(id: id, tool: "long", arguments: "{}")])
            }
            guard let note = last.firstMatch(of: /read_result (\w+) from (\d+)/) else {
                return ModelResponse(text: parts.map { $0.prefix { $0 != "\n" } }.joined())
            }
            let arguments = #"{"result": "\#(note.1)", "from": \#(note.2)}"#
            return ModelResponse(text: nil, calls: [ToolCall(id: id, tool: "read_result", arguments: arguments)])
        }
        var limits = AgentLimits()
        limits.resultBytes = 701
        let long = tool("long", CallLog()) { _, _ in .string(whole) }
        let agent = Agent(model: model, tools: try ToolSet([long]), limits: limits)
        guard isDurable else { return #expect(try await agent.run("go").text == whole) }
        try await RunFixture.with { fixture in
            try await fixture.run(agent)
            #expect(try await fixture.end()?.text == whole)
        }
    }
}
