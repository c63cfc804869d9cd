import Foundation

/// Tells the files apart that LibreOffice reads.
enum OfficeFile {
    /// - Parameter files: The names in it, if it is a ZIP archive.
    /// - Throws: ``DocumentError/protected`` for a file that Microsoft Office has encrypted.
    static func isWorkbook(_ path: String, name: String, head: [UInt8], files: [String]) throws -> Bool {
        guard head.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) else {
            return files.contains { $0.hasPrefix("xl/") } || head.prefix(2048).contains("opendocument.spreadsheet".utf8)
                || head.prefix(2048).contains("\"Excel.Sheet\"".utf8) || name.lowercased().hasSuffix(".fods")
        }
        let file: Data = try Data(contentsOf: URL(filePath: path), options: .alwaysMapped)
        // Each entry in the directory of a compound file has 128 bytes, and begins with a stream's name in UTF-16.
        func has(_ stream: String) -> Bool {
            let bytes: [UInt8] = stream.utf8.flatMap { [$0, 0] } + [0, 0]
            return stride(from: 0, to: file.count, by: 128).contains {
                file[$0] == bytes[0] && file[$0...].starts(with: bytes)
            }
        }
        if has("EncryptedPackage") { throw DocumentError.protected }
        guard has("Workbook") || has("Book") else { return false }
        // Each kind of document can lie within another.
        return name.lowercased().hasSuffix(".xls") || !(has("WordDocument") || has("PowerPoint Document"))
    }
}
