import Dispatch
import Foundation
import GRDB
import HoldfastRuntime

extension CollectionFile {
    func scratchDirectory() throws(DocumentError) -> String {
        try file.checkWritable()
        return uploads
    }

    func withFile<Value>(of upload: Int64, _ body: (String) async throws -> Value) async throws -> Value {
        try await body(path(of: upload))
    }

    func keep(_ arrived: ArrivedFile) async throws(DocumentError) -> DocumentUpload {
        let (draft, name, digest, size) = (arrived.path, arrived.document, arrived.digest, arrived.size)
        let (now, isSynced) = (arrived.time.microseconds, arrived.isSynced)
        if isSynced { try await Self.synced(draft) }
        let upload: DocumentUpload = try await file.write { db in
            let old = try Row.fetchOne(db, sql: "SELECT * FROM document WHERE name = ?", arguments: [name])
            // The program that an attachment needed may be installed by now.
            let lackedProgram: Bool = (old?["remark"] as String?)?.contains(DocumentParser.absence) == true
            if let old, old["digest"] as Data == digest, old["problem"] as String? == nil, !lackedProgram {
                let upload = DocumentUpload(
                    number: old["upload"], document: name, isIndexed: old["indexed"] as Int64? == old["upload"])
                // Nobody may have finished the first one, so its file may be needed again.
                if !upload.isIndexed {
                    // A job may count on that file.
                    if !isSynced { try Self.sync(draft) }
                    try self.keep(draft, as: upload.number)
                }
                return upload
            }
            let number = try IndexFile.nextNumber(db)
            // Within the transaction: whoever sees the upload finds its file.
            try self.keep(draft, as: number)
            try db.execute(
                sql: """
                    INSERT INTO document (name, upload, digest, bytes, uploaded) VALUES (?, ?, ?, ?, ?)
                    ON CONFLICT (name) DO UPDATE
                    SET upload = excluded.upload, digest = excluded.digest, bytes = excluded.bytes,
                        uploaded = excluded.uploaded, problem = NULL
                    """, arguments: [name, number, digest, size, now])
            if let replaced = old?["upload"] as Int64? {
                try? FileManager.default.removeItem(atPath: self.path(of: replaced))
            }
            return DocumentUpload(number: number, document: name, isIndexed: false)
        }
        // The name of the file is kept in the directory.
        if isSynced, !upload.isIndexed { try await Self.synced(uploads) }
        return upload
    }

    private func keep(_ draft: String, as upload: Int64) throws {
        guard rename(draft, path(of: upload)) == 0 else {
            throw DocumentError(.storage, "cannot keep the upload in \(uploads): \(String(cString: strerror(errno)))")
        }
    }

    /// Waits until a file or directory is on the disk. Those that wait at the same time share the disk's work.
    private static func synced(_ path: String) async throws(DocumentError) {
        let result: Result<Void, DocumentError> = await withCheckedContinuation { continuation in
            // This blocks, so not on a thread of Swift's pool.
            DispatchQueue.global().async {
                continuation.resume(returning: Result { () throws(DocumentError) in try sync(path) })
            }
        }
        try result.get()
    }

    private static func sync(_ path: String) throws(DocumentError) {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        defer { if descriptor >= 0 { close(descriptor) } }
        if descriptor < 0 || fsync(descriptor) != 0 {
            throw DocumentError(.storage, "cannot write \(path) to the disk: \(String(cString: strerror(errno)))")
        }
    }
}
