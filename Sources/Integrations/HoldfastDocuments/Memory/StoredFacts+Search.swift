import Foundation
import HoldfastAgents
import HoldfastCrypto
import HoldfastRedis
import HoldfastRuntime

extension StoredFacts {
    /// The facts that the store offers for a question, and that one page of vectors has.
    private static let candidates: Int = 128

    func search(
        _ question: String, in namespace: String, limit: Int, embeddings: (any EmbeddingModel)?, at now: WallTime
    ) async throws(DocumentError) -> [Fact] {
        let found: [Fact] = try await byWords(question, namespace, now)
        guard let embeddings else { return Array(found.prefix(limit)) }
        let depth: Int = max(50, limit)
        let rankings: [[String]] = [
            found.prefix(depth).map(\.name), try await byMeaning(question, namespace, embeddings, depth, now),
        ]
        return try await get(Ranking.merged(rankings, limit: limit).map(\.id), in: namespace, at: now)
    }

    /// The store knows only which facts have a stem. Their order, and the words of a phrase, are checked here, with
    /// Okapi BM25.
    private func byWords(_ question: String, _ namespace: String, _ now: WallTime) async throws(DocumentError) -> [Fact]
    {
        let phrases: [[String]] = try Stemmer.phrases(of: question)
        let stems: [String] = Array(Set(phrases.joined()).sorted().prefix(256))
        guard !stems.isEmpty else { return [] }
        let sealer: Sealer = try await currentSealer()
        let words: [[String]] = stems.map { Content.words(for: $0, in: namespace, sealer) }
        let reply: [RedisReply] = try await call(
            FactScripts.search, namespace, now,
            [RedisArgument(Self.candidates)] + words.joined().map { RedisArgument($0) })
        guard reply.count == 3 else { throw DocumentError(.storage, "the store gave an unknown reply to a search") }
        let total: Double = Double(reply[0].integer ?? 0)
        var rarity: [String: Double] = [:]
        var counts: ArraySlice<RedisReply> = (reply[1].array ?? [])[...]
        for (stem, forms) in zip(stems, words) {
            let count: Double = forms.reduce(0) { sum, _ in sum + Double(counts.popFirst()?.integer ?? 0) }
            rarity[stem] = log(1 + (total - count + 0.5) / (count + 0.5))
        }
        let facts: [Fact] = try facts(reply[2].array ?? [], in: namespace)
        let texts: [[String]] = try facts.map { fact throws(DocumentError) in try Stemmer.stems(of: fact.embeddedText) }
        let usualLength: Double = Double(texts.reduce(0) { $0 + $1.count }) / Double(max(1, texts.count))
        let scores: [Double] = texts.map { text in
            let damping: Double = 1.2 * (0.25 + 0.75 * Double(text.count) / usualLength)
            return phrases.reduce(0) { score, phrase in
                let count: Double = Double(
                    text.indices.count { text[$0] == phrase[0] && text[$0...].starts(with: phrase) })
                return score + phrase.reduce(0) { $0 + (rarity[$1] ?? 0) } * count / (count + damping)
            }
        }
        return zip(facts, scores).filter { $0.1 > 0 }.sorted { $0.1 > $1.1 }.map(\.0)
    }

    /// Compares the question with each fact. It adds the vectors that facts lack because they are new or changed, or
    /// because there was another model. So a fact can be written while the model does not answer.
    private func byMeaning(
        _ question: String, _ namespace: String, _ model: any EmbeddingModel, _ count: Int, _ now: WallTime
    ) async throws(DocumentError) -> [String] {
        let asked: [Float] = Vector.normalized(try await model.allVectors(for: [question])[0])
        // A vector under another key is computed anew, so no vector needs a former key.
        let keyID: String = try await currentSealer().ring?.newestID ?? ""
        let mark: String = String(SHA256.hex(of: (model.name + keyID).utf8).prefix(16))
        var nearest: Ranking.Nearest<String> = Ranking.Nearest(to: asked, count: count)
        var last: String = ""
        while true {
            let page: [RedisReply] = try await call(
                FactScripts.page, namespace, now,
                [RedisArgument(last), RedisArgument(Self.candidates), RedisArgument(mark)])
            for case let fields? in page.map(\.array) where fields.count == 3 {
                try nearest.add(
                    fields[0].text ?? "", Data(try open(fields[2].bytes ?? [], for: .vector(in: namespace))))
            }
            let lacking: [Fact] = try facts(page, in: namespace)
            if !lacking.isEmpty {
                var vectors: [(fact: Fact, bytes: [UInt8])] = []
                for (fact, vector) in zip(lacking, try await model.allVectors(for: lacking.map(\.embeddedText))) {
                    let data: Data = Vector.data(vector)
                    try nearest.add(fact.name, data)
                    vectors.append((fact, Array(data)))
                }
                _ = try await store(FactScripts.addVectors, namespace, now) { sealer in
                    vectors.flatMap { fact, bytes -> [RedisArgument] in
                        let stored: [UInt8] = sealer.seal(bytes, for: .vector(in: namespace), as: .binary).bytes
                        return [
                            RedisArgument(fact.name), RedisArgument(fact.revision), RedisArgument(mark.utf8 + stored),
                        ]
                    }
                }
            }
            guard page.count == Self.candidates, let end = page.last?.array?.first?.text else { return nearest.ids }
            last = end
        }
    }
}
