import Foundation
import HoldfastProcess
import LocalHTTPServer
import Testing

/// The built `holdfast`, run to its end.
struct Invocation {
    var status: HoldfastProcess.ExitStatus
    var output: String
    var error: String

    static let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        .appending(path: "holdfast").path

    static func run(
        _ arguments: [String], input: [UInt8] = [], program: String = program, in directory: String? = nil,
        variables: [String: String] = [:]
    ) async throws -> Invocation {
        var command = Command(program, arguments)
        (command.directory, command.environment) = (directory, .inheritAnd(variables))
        (command.input, command.output, command.error) = (.pipe, .pipe, .pipe)
        let child = try await ChildProcess.start(command)
        let (output, error) = (try #require(child.output), try #require(child.error))
        async let written = output.readAll()
        async let complained = error.readAll()
        let standardInput = try #require(child.input)
        try await standardInput.write(input)
        standardInput.close()
        return Invocation(
            status: await child.wait(), output: String(decoding: try await written, as: UTF8.self),
            error: String(decoding: try await complained, as: UTF8.self))
    }
}

/// Answers requests for embeddings as OpenAI does: a vector whose first number says whether the text has an `e`.
func answerEmbeddings(_ request: LocalRequest, _ responder: LocalResponder) async throws {
    struct Question: Decodable { var input: [String] }
    let texts = try JSONDecoder().decode(Question.self, from: Data(request.body)).input
    let items = texts.enumerated().map { index, text in
        #"{"index": \#(index), "embedding": [\#(text.contains("e") ? 1 : 0), 1]}"#
    }
    // In another order than they were asked for, as servers may.
    try await responder.answer(200, [], #"{"data": [\#(items.reversed().joined(separator: ","))]}"#)
}
