import HoldfastDocuments
import Synchronization

/// An embedding model that knows synonyms: texts about the same thing have the same direction. It can be held up in the
/// middle of a document.
final class TestEmbeddings: EmbeddingModel {
    private static let topics = [
        ["dog", "hound", "puppy"], ["car", "automobile", "vehicle"], ["rain", "drizzle", "weather"],
    ]

    let name: String
    /// Called with the number of each request, from 1.
    private let before: @Sendable (Int) async throws -> Void
    private let requests = Mutex(0)

    init(_ name: String = "test", before: @escaping @Sendable (Int) async throws -> Void = { _ in }) {
        self.name = name
        self.before = before
    }

    func vectors(for texts: [String]) async throws(DocumentError) -> [[Float]] {
        let number = requests.withLock { count in
            count += 1
            return count
        }
        do { try await before(number) } catch { throw error as? DocumentError ?? DocumentError(.cancelled, "\(error)") }
        return texts.map { text in
            let text = text.lowercased()
            return Self.topics.map { $0.contains(where: text.contains) ? 1 : 0 } + [0.1]
        }
    }
}
