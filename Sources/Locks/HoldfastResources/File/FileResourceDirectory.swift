import HoldfastCrypto
public import HoldfastRuntime

/// A directory of fenced files, one per name. Names may have any bytes: `report` is kept in the file `report`, and
/// `../a b` in `%2E.%2Fa%20b`. Names that are too long for a file name end in a digest.
public struct FileResourceDirectory: Sendable {
    public let path: String
    private let retention: Duration
    private let runtime: any Runtime

    /// - Parameters:
    ///   - path: An existing directory.
    ///   - retention: See ``FileResource/init(_:name:retention:keyLimit:patience:runtime:)``.
    public init(_ path: String, retention: Duration = .seconds(7 * 86_400), runtime: any Runtime = LiveRuntime()) {
        self.path = path
        self.retention = retention
        self.runtime = runtime
    }

    /// - Parameter name: 1 to 512 bytes.
    public func resource(_ name: String) throws(ResourceError) -> FileResource {
        try ResourceBounds.check(name: name)
        return try FileResource("\(path)/\(Self.fileName(name))", name: name, retention: retention, runtime: runtime)
    }

    static func fileName(_ name: String) -> String {
        // What begins with a dot is hidden, and may be the records of another file.
        var encoded = name.percentEncoded.replacing("~", with: "%7E")
        if encoded.hasPrefix(".") { encoded = "%2E" + encoded.dropFirst() }
        guard encoded.utf8.count > 200 else { return encoded }
        // No encoded name has a tilde.
        return encoded.prefix(130) + "~" + SHA256.hex(of: name.utf8).uppercased()
    }
}
