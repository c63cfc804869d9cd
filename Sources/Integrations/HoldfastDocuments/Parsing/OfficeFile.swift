import Foundation

/// The kinds of files that LibreOffice reads.
enum OfficeFile {
    case workbook
    case text
    /// Encrypted by Microsoft Office, so its kind is not known.
    case encrypted
    case other

    /// - Parameter files: The names in it, if it is a ZIP archive.
    init(_ path: String, name: String, head: [UInt8], files: [String]) throws {
        guard head.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) else {
            let isWorkbook: Bool =
                files.contains { $0.hasPrefix("xl/") } || head.prefix(2048).contains("opendocument.spreadsheet".utf8)
                || head.prefix(2048).contains("\"Excel.Sheet\"".utf8) || name.lowercased().hasSuffix(".fods")
            self = isWorkbook ? .workbook : name.lowercased().hasSuffix(".fodt") ? .text : .other
            return
        }
        let file: Data = try Data(contentsOf: URL(filePath: path), options: .alwaysMapped)
        // Each entry in the directory of a compound file has 128 bytes, and begins with a stream's name in UTF-16.
        func has(_ streams: String...) -> Bool {
            streams.contains { stream in
                let bytes: [UInt8] = stream.utf8.flatMap { [$0, 0] } + [0, 0]
                return stride(from: 0, to: file.count, by: 128).contains {
                    file[$0] == bytes[0] && file[$0...].starts(with: bytes)
                }
            }
        }
        // Each kind of document can lie within another.
        let isWorkbook: Bool =
            has("Workbook", "Book")
            && (name.lowercased().hasSuffix(".xls") || !has("WordDocument", "PowerPoint Document"))
        let isText: Bool = has("WordDocument") && (name.lowercased().hasSuffix(".doc") || !has("PowerPoint Document"))
        self = has("EncryptedPackage") ? .encrypted : isWorkbook ? .workbook : isText ? .text : .other
    }
}
