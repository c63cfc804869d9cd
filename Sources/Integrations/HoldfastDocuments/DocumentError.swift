/// Why something could not be done with documents or memories.
public struct DocumentError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The kind of failure. New kinds may be added; switch with a default.
    public enum Code: String, Sendable, Hashable {
        /// An argument is wrong.
        case invalid
        /// There is no such document, collection or file.
        case notFound
        /// The file's text cannot be had: it is damaged, protected, an image, or of an unknown format.
        case unreadable
        /// A program that reads such files is not installed here.
        case missingProgram
        /// A newer upload of the document, or another worker, has taken over.
        case superseded
        /// A fact has changed since it was read.
        case changed
        /// The index failed: a file on this machine, the server of a shared library, or the store.
        case storage
        /// The server of the embedding model or of the vectors failed.
        case service
        /// The caller's task was cancelled.
        case cancelled
    }

    public var code: Code
    /// One sentence for people: what happened and what to do.
    public var message: String

    public init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }

    public var description: String { message }

    /// Whether the same call would fail again, whenever it is made.
    public var isFinal: Bool { [.invalid, .notFound, .unreadable, .superseded, .changed].contains(code) }

    static func otherLength(_ length: Int, stored: Int) -> DocumentError {
        DocumentError(
            .invalid,
            "the embedding model gives \(length) numbers, but gave \(stored) for the index: use that model again, or "
                + "give this one another name and add the documents again")
    }

    static func superseded(_ upload: Int64) -> DocumentError {
        DocumentError(.superseded, "another process indexes upload \(upload), or a newer one has replaced it")
    }

    static let protected = DocumentError(
        .unreadable, "a password protects it: save it without one, and add that file")
}
