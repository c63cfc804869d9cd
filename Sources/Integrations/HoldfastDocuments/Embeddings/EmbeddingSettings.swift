import Foundation

/// The embedding model of a collection. The collection keeps it, so that everybody who searches or indexes uses the
/// same one. A key is not kept, only the name of the variable that holds it.
public struct EmbeddingSettings: Codable, Sendable, Hashable {
    public var name: String
    /// The URL before `/embeddings`.
    public var baseURL: String
    public var keyVariable: String?

    public init(name: String, baseURL: String = OpenAIEmbeddings.defaultBaseURL, keyVariable: String? = nil) {
        self.name = name
        self.baseURL = baseURL
        self.keyVariable = keyVariable
    }

    init(json: String) throws(DocumentError) {
        do { self = try JSONDecoder().decode(Self.self, from: Data(json.utf8)) } catch {
            throw DocumentError(.storage, "the collection has settings that this version cannot read: \(error)")
        }
    }

    func json() throws(DocumentError) -> String {
        do { return String(decoding: try JSONEncoder().encode(self), as: UTF8.self) } catch {
            throw DocumentError(.invalid, "the settings cannot be written as JSON: \(error)")
        }
    }
}
