public import HoldfastRuntime

/// A document of a collection, and how far it is.
public struct DocumentInfo: Sendable, Hashable {
    public enum State: String, Sendable, Hashable {
        /// Its latest upload is not indexed yet. An earlier one may be found meanwhile.
        case waiting
        case indexed
        /// Its latest upload cannot be indexed; see ``DocumentInfo/problem``.
        case failed
    }

    public var name: String
    /// The title that the document has in itself.
    public var title: String?
    public var state: State
    /// Why the latest upload could not be indexed.
    public var problem: String?
    /// What the index lacks, such as the text of scanned pages.
    public var remark: String?
    /// How many parts a search can find.
    public var parts: Int
    /// The size of the latest upload.
    public var bytes: Int64
    public var uploaded: WallTime
}

/// A version of a document that was handed over to be indexed.
public struct DocumentUpload: Sendable, Hashable {
    /// Grows with each upload of the collection.
    public var number: Int64
    public var document: String
    /// Whether there is nothing to do, because the same content is indexed already.
    public var isIndexed: Bool
}
