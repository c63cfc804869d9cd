import Foundation
import HoldfastAgents
public import HoldfastHTTP
public import HoldfastRuntime

/// An embedding model behind the API that OpenAI, Ollama, vLLM, llama.cpp and others share (`POST /embeddings`).
public struct OpenAIEmbeddings: EmbeddingModel {
    public let name: String
    /// The URL before `/embeddings`. A query, such as Azure's `?api-version=…`, is kept.
    public let baseURL: String
    private let key: APIKey?
    private let client: HTTPClient
    private let runtime: any Runtime

    public static let defaultBaseURL = "https://api.openai.com/v1"
    /// Tries for each request, with a growing pause between them.
    private static let attempts = 5

    public init(
        name: String, baseURL: String = defaultBaseURL, key: String? = nil, client: HTTPClient,
        runtime: any Runtime = LiveRuntime()
    ) {
        self.name = name
        self.baseURL = baseURL
        self.key = key.map(APIKey.init)
        self.client = client
        self.runtime = runtime
    }

    private struct Answer: Decodable {
        struct Item: Decodable {
            /// Gemini leaves out 0, and some servers all of them.
            var index: Int?
            var embedding: [Float]
        }
        var data: [Item]
    }

    /// A text that is too long for the model gets the mean of the vectors of its halves.
    public func vectors(for texts: [String]) async throws(DocumentError) -> [[Float]] {
        if texts.isEmpty { return [] }
        if let vectors = try await answer(for: texts) { return vectors }
        if texts.count > 1 {
            let half = texts.count / 2
            return try await vectors(for: Array(texts[..<half])) + vectors(for: Array(texts[half...]))
        }
        let text = texts[0]
        let middle = text.index(text.startIndex, offsetBy: text.count / 2)
        guard middle > text.startIndex else {
            throw DocumentError(.service, "the embedding model \(name) finds a single character too long")
        }
        let halves = try await vectors(for: [String(text[..<middle]), String(text[middle...])]).map(Vector.normalized)
        return [zip(halves[0], halves[1]).map { ($0 + $1) / 2 }]
    }

    /// - Returns: nil if one of the texts is too long for the model, or they are too many for its server.
    private func answer(for texts: [String]) async throws(DocumentError) -> [[Float]]? {
        let request = HTTPRequest.toModel(
            baseURL, "/embeddings", OpenAIDialect(baseURL: baseURL).authorize([:], key),
            ["model": .string(name), "input": .array(texts.map(JSONValue.string))], streams: false,
            silence: .seconds(600))
        var pause = Duration.milliseconds(250)
        for attempt in 1... {
            var trouble = ""
            var answer: HTTPResponse?
            do {
                answer = try await client.send(request)
            } catch {
                if error.kind == .cancelled { throw DocumentError(.cancelled, "cancelled while \(name) was asked") }
                trouble = error.description
            }
            let status: Int = answer.map(Self.status) ?? 0
            if let answer, status == 200 {
                let vectors: [[Float]] = try read(answer.body)
                if vectors.count != texts.count {
                    // Some servers make one vector of all texts.
                    if texts.count > 1 { return nil }
                    throw DocumentError(
                        .service, "the embedding model \(name) answered \(vectors.count) vectors for one text")
                }
                // Ollama and llama.cpp answer so under load.
                if vectors.allSatisfy({ $0.contains { $0 != 0 } }) { return vectors }
                trouble = "it sends vectors that are empty or all zero"
            } else if let answer {
                trouble = "status \(status): \((key?.redacted(answer.text) ?? answer.text).prefix(300))"
                if TokenLimit.isReached(trouble) { return nil }
                // Servers have no common words for too many texts. Another fault shows again with the first text.
                if texts.count > 1, [400, 413, 422].contains(status) { return nil }
                let passes = [408, 409, 429].contains(status) || status >= 500
                if !passes { throw DocumentError(.service, "the embedding model \(name) answered \(trouble)") }
            }
            if attempt == Self.attempts {
                // LM Studio fails so with too many texts.
                if texts.count > 1, status == 500 { return nil }
                throw DocumentError(.service, "the embedding model \(name) gives no answer: \(trouble)")
            }
            let asked = answer.flatMap {
                $0.headers.retryPause(now: runtime.wallTime) ?? ReportedError.pause(in: $0.body)
            }
            .map { min($0, .seconds(60)) }
            do { try await runtime.sleep(for: (asked ?? pause) + runtime.jitter(upTo: pause)) } catch {
                throw DocumentError(.cancelled, "cancelled while \(name) was asked")
            }
            pause *= 2
        }
        preconditionFailure("the last attempt returns or throws")
    }

    /// Some gateways send their errors with status 200. Errors are short, so megabytes of vectors are not read twice.
    private static func status(of answer: HTTPResponse) -> Int {
        guard answer.status == 200, answer.body.count < 1 << 14 else { return answer.status }
        return ReportedError((try? JSONValue(bytes: answer.body))?["error"])?.status ?? 200
    }

    private func read(_ body: [UInt8]) throws(DocumentError) -> [[Float]] {
        let answer: Answer
        do { answer = try JSONDecoder().decode(Answer.self, from: Data(body)) } catch {
            let text = String(decoding: body.prefix(300), as: UTF8.self)
            throw DocumentError(
                .service, "the answer of the embedding model \(name) cannot be read: \(key?.redacted(text) ?? text)")
        }
        // LiteLLM keeps the order but repeats indices when a part of the answer comes from its cache.
        let isNumbered: Bool = Set(answer.data.map { $0.index ?? 0 }).count == answer.data.count
        let vectors = (isNumbered ? answer.data.sorted { $0.index ?? 0 < $1.index ?? 0 } : answer.data).map(\.embedding)
        guard Set(vectors.map(\.count)).count <= 1 else {
            throw DocumentError(.service, "the embedding model \(name) answered vectors of different lengths")
        }
        return vectors
    }
}
