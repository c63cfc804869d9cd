import Foundation
import HoldfastRuntime

/// Keeps the documents, the parts and the index of one collection: in an SQLite file, or in PostgreSQL.
///
/// Readers see the parts of the edition that a document names, and no others. So a new version can be written in many
/// short transactions, and takes the place of the old one in the last of them.
protocol CollectionStorage: Sendable {
    /// Tells this collection from others of the same name.
    func id() async throws(DocumentError) -> String
    /// All documents, sorted by name.
    func documents() async throws(DocumentError) -> [DocumentInfo]
    func document(_ name: String) async throws(DocumentError) -> DocumentInfo?
    /// Returns nil if this is not the latest upload of a document.
    func document(upload: Int64) async throws(DocumentError) -> DocumentInfo?
    /// Returns whether the document was there.
    func remove(_ name: String) async throws(DocumentError) -> Bool

    /// The directory for files that are still arriving.
    func scratchDirectory() throws(DocumentError) -> String
    /// Makes a file the latest upload of its document, unless that has the same digest.
    func keep(_ file: ArrivedFile) async throws(DocumentError) -> DocumentUpload
    /// Runs `body` with the path of a file that has the bytes of an upload.
    func withFile<Value>(of upload: Int64, _ body: (String) async throws -> Value) async throws -> Value

    /// Adds parts to a draft. The first call begins its edition, which stops all other writers of the document.
    /// - Parameters:
    ///   - vectors: One for each part, or none.
    ///   - summary: Given with the last parts. From then on, readers find this version in place of the old one.
    /// - Returns: The document, after the last parts.
    /// - Throws: ``DocumentError`` with `superseded` if somebody has taken over.
    func write(
        _ parts: [Splitter.Part], _ vectors: [[Float]], to draft: EditionDraft, finishing summary: EditionSummary?
    ) async throws(DocumentError) -> DocumentInfo?
    /// Gives up an edition, and records the problem of an upload that can never be indexed.
    func abandon(_ edition: Int64?, of upload: Int64, problem: String?) async throws(DocumentError)

    /// The parts that fit best, the best first.
    func parts(matching question: String, count: Int, in document: String?) async throws(DocumentError) -> [Int64]
    /// - Parameter vector: Has the length 1.
    func parts(near vector: [Float], of model: String, count: Int, in document: String?) async throws(DocumentError)
        -> [Int64]
    /// Leaves out the parts that are gone by now.
    func passages(_ parts: [(id: Int64, score: Double)]) async throws(DocumentError) -> [Passage]
}

/// An upload that has arrived as a whole in the scratch directory.
struct ArrivedFile: Sendable {
    let path: String
    let document: String
    let digest: Data
    let size: Int64
    let time: WallTime
    /// Whether it must survive a loss of power. A caller that indexes it before reporting anything does not need that.
    let isSynced: Bool
}

/// A version of a document that is being written. Nobody finds it yet.
final class EditionDraft {
    let upload: Int64
    let document: String
    /// The name of the embedding model.
    let model: String?
    /// Nil until the first parts are written.
    var edition: Int64?

    init(upload: Int64, document: String, model: String?) {
        self.upload = upload
        self.document = document
        self.model = model
    }
}

/// The summary of a complete edition, for lists.
struct EditionSummary: Sendable {
    let title: String?
    let remark: String?
    let parts: Int
}
