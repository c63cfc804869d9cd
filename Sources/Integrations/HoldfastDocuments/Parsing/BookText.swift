import Foundation

/// The text of an e-book (`.epub`): its title and its chapters, in the order in which they are read.
enum BookText {
    /// - Throws: ``DocumentError`` with `unreadable`.
    static func html(_ archive: ZipArchive) throws -> [UInt8] {
        // Fonts are often encrypted too, in other ways.
        let encryption = try archive.content(of: "META-INF/encryption.xml") ?? []
        if encryption.contains(Array("xmlenc#aes".utf8)) {
            throw DocumentError(.unreadable, "it has copy protection: add a copy without it")
        }
        let container = XMLMarkup(try archive.content(of: "META-INF/container.xml") ?? [])
        guard let package = try container.next("rootfile")?["full-path"], let list = try archive.content(of: package)
        else {
            throw DocumentError(.unreadable, "it does not list its chapters")
        }
        let folder = URL(filePath: "/" + package).deletingLastPathComponent()
        var (files, chapters): ([String: String], [String]) = ([:], [])
        var title = ""
        var isTitle = false
        let markup = XMLMarkup(list)
        while let part = try markup.next() {
            switch part {
            case .start(let tag) where tag.name == "item" && tag["properties"]?.contains("nav") != true:
                if let id = tag["id"] { files[id] = tag["href"] }
            case .start(let tag) where tag.name == "itemref": tag["idref"].map { chapters.append($0) }
            // The first title is the book's own.
            case .start(let tag): isTitle = tag.name == "title" && title.isEmpty
            case .text(let text): if isTitle { title += text }
            case .end: isTitle = false
            }
        }
        var html = Array("<title>\(HTMLWriter.escaped(title))</title>".utf8)
        for chapter in chapters {
            guard let file = files[chapter]?.removingPercentEncoding else { continue }
            let path = folder.appending(path: file).standardized.path.dropFirst()
            guard let content = try archive.content(of: String(path)) else { continue }
            html += TextEncoding(of: content, isPage: true).text(content).utf8
        }
        return html
    }
}
