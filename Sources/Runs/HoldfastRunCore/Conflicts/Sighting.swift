/// The result or the error that a read has shown to its caller.
package struct Sighting: Sendable, Hashable {
    /// The digest of a read that has found that the thing does not exist.
    package static let absence: String = "absent"

    package let digest: String
    var isError: Bool = false
    var tag: EntityTag?

    package init(digest: String, isError: Bool = false, tag: EntityTag? = nil) {
        self.digest = digest
        self.isError = isError
        self.tag = tag
    }
}

/// A server's `ETag` for a resource. The address is kept as digests, because it may hold secrets.
package struct EntityTag: Sendable, Hashable {
    package let origin: String
    package let resource: String
    /// Empty if the server sent none.
    package let value: String

    /// - Parameter resource: The URL without its query.
    package init(_ value: String, origin: String, resource: String) {
        self.init(
            value, originDigest: String(RunNames.digest(origin).prefix(12)),
            resourceDigest: String(RunNames.digest(resource).prefix(12)))
    }

    init(_ value: String, originDigest: String, resourceDigest: String) {
        (self.value, origin, resource) = (value, originDigest, resourceDigest)
    }
}
