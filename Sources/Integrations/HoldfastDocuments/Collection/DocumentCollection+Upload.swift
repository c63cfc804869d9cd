import Foundation
import HoldfastCrypto
import HoldfastRuntime

extension DocumentCollection {
    /// The largest document, in bytes.
    public static let largest: Int64 = 4 << 30
    /// The longest name of a document, in bytes.
    public static let longestName = 4096

    /// Copies a file, so that it can be indexed later and elsewhere, whatever becomes of the file.
    /// - Parameter name: What the document is called; the path if not given. A new upload replaces the document of the
    ///   same name as soon as it is indexed.
    /// - Throws: ``DocumentError`` with `notFound`, `invalid` or `storage`.
    public func upload(file path: String, as name: String? = nil) async throws(DocumentError) -> DocumentUpload {
        let source = try ByteSource.file(path)
        return try await upload(as: name ?? path) { try await source.next() }
    }

    /// Keeps the bytes of a document, so that it can be indexed later.
    public func upload(_ bytes: [UInt8], as name: String) async throws(DocumentError) -> DocumentUpload {
        var rest: [UInt8]? = bytes
        return try await upload(as: name) { rest.take() }
    }

    /// Keeps a document that arrives piece by piece, so that it can be indexed later.
    /// - Parameter next: Called for each piece, and returns nil after the last one. If it throws, nothing is kept.
    public func upload(
        as name: String, _ next: () async throws -> [UInt8]?
    ) async throws(DocumentError) -> DocumentUpload {
        try await upload(as: name, isSynced: true, next)
    }

    /// - Parameter isSynced: See ``ArrivedFile/isSynced``.
    func upload(
        as name: String, isSynced: Bool, _ next: () async throws -> [UInt8]?
    ) async throws(DocumentError) -> DocumentUpload {
        guard (1...Self.longestName).contains(name.utf8.count), !name.utf8.contains(0) else {
            throw DocumentError(.invalid, "a document's name has 1 to \(Self.longestName) bytes and no NUL")
        }
        let draft = "\(try storage.scratchDirectory())/draft-\(runtime.randomHex(bytes: 12))"
        defer { try? FileManager.default.removeItem(atPath: draft) }
        let (digest, size) = try await copy(next, to: draft)
        return try await storage.keep(
            ArrivedFile(
                path: draft, document: name, digest: digest, size: size, time: runtime.wallTime, isSynced: isSynced))
    }

    /// - Returns: The digest of the content and of all that decides what becomes of it. So a document is indexed anew
    ///   when the embedding model changes. Raise the number in it when the readers find other text than before.
    private func copy(
        _ next: () async throws -> [UInt8]?, to path: String
    ) async throws(DocumentError) -> (Data, Int64) {
        var digest = SHA256()
        digest.update(Array("parts 6\n\(embeddings?.name ?? "")\n".utf8))
        var size: Int64 = 0
        let directory: String = URL(filePath: path).deletingLastPathComponent().path
        do {
            guard FileManager.default.createFile(atPath: path, contents: nil, attributes: [.posixPermissions: 0o600]),
                let copy = FileHandle(forWritingAtPath: path)
            else { throw DocumentError(.storage, "cannot write to \(directory): check its permissions") }
            while let piece = try await next() {
                try Task.checkCancellation()
                digest.update(piece)
                size += Int64(piece.count)
                if size > Self.largest {
                    throw DocumentError(.invalid, "the document is larger than \(Self.largest >> 30) GiB: divide it")
                }
                try copy.write(contentsOf: Data(piece))
            }
            try copy.close()
        } catch let error as DocumentError {
            throw error
        } catch is CancellationError {
            throw DocumentError(.cancelled, "cancelled during the upload")
        } catch {
            throw DocumentError(.storage, "the document did not arrive in \(directory) as a whole: \(error)")
        }
        return (Data(digest.finalize()), size)
    }
}
