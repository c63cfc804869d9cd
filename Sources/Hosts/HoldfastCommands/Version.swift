import HoldfastProcess

/// What `holdfast --version` prints.
enum Version {
    /// The line in the file VERSION. The Python package has a copy of that file.
    static let release: String = String(decoding: PackageResources.VERSION.dropLast(), as: UTF8.self)

    static var text: String { "\(release) (\(ProgramOrigin.text))" }
}
