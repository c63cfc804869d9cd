import Foundation

/// The file to which a server appends every write.
package enum AppendOnlyFile {
    /// - Parameter directory: That of the server's data.
    /// - Returns: The path of the file with the newest writes; nil if there is none.
    package static func newest(in directory: String) -> String? {
        // Redis 7 began to divide it: …1.base.rdb, …1.incr.aof, …2.incr.aof.
        let parts = "\(directory)/appendonlydir"
        let names = (try? FileManager.default.contentsOfDirectory(atPath: parts)) ?? []
        let writes = names.filter { $0.hasSuffix(".incr.aof") }
        if let last = writes.max(by: { $0.compare($1, options: .numeric) == .orderedAscending }) {
            return "\(parts)/\(last)"
        }
        let whole = "\(directory)/appendonly.aof"
        return FileManager.default.fileExists(atPath: whole) ? whole : nil
    }

    /// Whether the snapshot at its beginning has the format that Valkey 9 introduced, which no other server reads.
    static func needsValkey(in directory: String) -> Bool {
        let parts = "\(directory)/appendonlydir"
        let names = (try? FileManager.default.contentsOfDirectory(atPath: parts)) ?? []
        let signature = Data("VALKEY".utf8)
        return names.filter { $0.hasSuffix(".base.rdb") }.contains { name in
            (try? FileHandle(forReadingAtPath: "\(parts)/\(name)")?.read(upToCount: signature.count)) == signature
        }
    }
}
