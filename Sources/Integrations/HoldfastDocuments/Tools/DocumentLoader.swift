public import Foundation
public import HoldfastHTTP

/// Loads documents that an agent names, from places that its author has allowed.
public struct DocumentLoader: Sendable {
    /// A larger answer of a server is refused.
    static let largest = 64 << 20
    private static let mostRedirects = 5

    private let origins: [URL]
    private let folders: [String]
    private let client: HTTPClient

    /// - Parameter places: What the documents' URLs or paths begin with, such as `https://docs.example/guide/` or
    ///   `/srv/manuals`. A path stands for a folder with all that is in it.
    /// - Throws: ``DocumentError`` with `invalid`.
    public init(from places: [String], client: HTTPClient) throws(DocumentError) {
        var (origins, folders): ([URL], [String]) = ([], [])
        for place in places {
            if let url = try Self.check(place) { origins.append(url) } else { folders.append(Self.real(place)) }
        }
        self.origins = origins
        self.folders = folders
        self.client = client
    }

    /// - Returns: The URL; nil for a folder.
    /// - Throws: ``DocumentError`` with `invalid` if nothing can be loaded from there.
    @discardableResult
    public static func check(_ place: String) throws(DocumentError) -> URL? {
        guard place.contains("://") else { return nil }
        guard let url = URL(string: place), ["http", "https"].contains(url.scheme), url.host() != nil else {
            throw DocumentError(.invalid, "documents cannot be loaded from '\(place)': give an http or https URL")
        }
        return url
    }

    /// For people and models.
    var places: String { (origins.map(\.absoluteString) + folders).joined(separator: ", ") }

    /// Adds a document to a collection, unless it is there already.
    /// - Parameter again: Loads it even so. Nothing is indexed anew if the content is the same.
    /// - Returns: The document's name.
    /// - Throws: ``DocumentError`` with `invalid` for a place that is not allowed.
    public func load(
        _ source: String, into collection: DocumentCollection, again: Bool = false
    ) async throws(DocumentError) -> String {
        if source.contains("://") {
            let url = try allowed(source)
            let name = url.absoluteString
            if !again, try await collection.document(name)?.state == .indexed { return name }
            try await collection.add(try await fetch(url), as: name)
            return name
        }
        let path = Self.real(source)
        guard folders.contains(where: { path == $0 || path.hasPrefix($0.last == "/" ? $0 : $0 + "/") }) else {
            throw DocumentError(.invalid, "'\(source)' cannot be loaded, only documents from \(places)")
        }
        if !again, try await collection.document(path)?.state == .indexed { return path }
        try await collection.add(file: path)
        return path
    }

    /// Without links and dots, so that neither leads out of a folder.
    private static func real(_ path: String) -> String {
        URL(filePath: path).resolvingSymlinksInPath().standardizedFileURL.path
    }

    private func allowed(_ text: String) throws(DocumentError) -> URL {
        guard let url = URL(string: text)?.standardized, let host = url.host() else {
            throw DocumentError(.invalid, "'\(text)' is no URL")
        }
        let isAllowed = origins.contains { origin in
            let folder = origin.path().isEmpty ? "/" : origin.path()
            let path = url.path().isEmpty ? "/" : url.path()
            let isBelow = path == folder || path.hasPrefix(folder.last == "/" ? folder : folder + "/")
            return url.scheme == origin.scheme && host.lowercased() == origin.host()?.lowercased()
                && url.port == origin.port && isBelow
        }
        // Servers decode %2e%2e.
        guard isAllowed, !url.path().lowercased().replacing("%2e", with: ".").contains("..") else {
            throw DocumentError(.invalid, "'\(text)' cannot be loaded, only documents from \(places)")
        }
        return url
    }

    private func fetch(_ url: URL) async throws(DocumentError) -> [UInt8] {
        var url = url
        for _ in 0...Self.mostRedirects {
            let response: HTTPResponse
            do {
                response = try await client.send(HTTPRequest(.get, url.absoluteString, bodyLimit: Self.largest))
            } catch {
                throw DocumentError(error.kind == .cancelled ? .cancelled : .service, error.description)
            }
            if (300..<400).contains(response.status), let target = response.headers["Location"],
                let next = URL(string: target, relativeTo: url)?.absoluteString
            {
                url = try allowed(next)
                continue
            }
            if response.status == 200 { return response.bodyInUTF8 }
            let passes = response.status == 429 || response.status >= 500
            throw DocumentError(passes ? .service : .notFound, "\(url) answered with status \(response.status)")
        }
        throw DocumentError(.service, "\(url) redirects more than \(Self.mostRedirects) times")
    }
}
