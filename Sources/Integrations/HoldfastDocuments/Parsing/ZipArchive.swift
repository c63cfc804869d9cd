import CFileFormats

/// The files in a ZIP archive, read by minizip: what Word, LibreOffice and makers of e-books save is one.
final class ZipArchive {
    /// One file of an office document is rarely larger than a few megabytes.
    static let largestFile = 256 << 20

    private static let damaged = DocumentError(.unreadable, "its archive is damaged or cut off")

    private let archive: unzFile
    private var entries: [String: (position: unz64_file_pos, size: UInt64)] = [:]

    /// - Throws: ``DocumentError`` with `unreadable` if it is no archive or cut off.
    init(_ path: String) throws(DocumentError) {
        guard let archive = unzOpen64(path) else { throw Self.damaged }
        self.archive = archive
        var entry = unz_file_info64()
        var position = unz64_file_pos()
        var name = [UInt8](repeating: 0, count: Int(UInt16.max))
        while unzGetCurrentFileInfo64(archive, &entry, &name, uLong(name.count), nil, 0, nil, 0) == UNZ_OK,
            unzGetFilePos64(archive, &position) == UNZ_OK
        {
            let path = String(decoding: name.prefix(Int(entry.size_filename)), as: UTF8.self)
            entries[path] = (position, entry.uncompressed_size)
            if unzGoToNextFile(archive) != UNZ_OK { break }
        }
    }

    deinit { unzClose(archive) }

    var names: [String] { Array(entries.keys) }

    /// - Returns: nil if there is no such file.
    /// - Throws: ``DocumentError`` with `unreadable`.
    func content(of name: String) throws(DocumentError) -> [UInt8]? {
        guard var entry = entries[name] else { return nil }
        guard entry.size <= Self.largestFile else {
            throw DocumentError(.unreadable, "\(name) in it is larger than \(Self.largestFile >> 20) MiB")
        }
        var content = [UInt8](repeating: 0, count: Int(entry.size))
        guard unzGoToFilePos64(archive, &entry.position) == UNZ_OK, unzOpenCurrentFile(archive) == UNZ_OK,
            unzReadCurrentFile(archive, &content, UInt32(entry.size)) == entry.size,
            unzCloseCurrentFile(archive) == UNZ_OK
        else { throw Self.damaged }
        return content
    }
}
