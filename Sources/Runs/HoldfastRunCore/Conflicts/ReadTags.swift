/// The tags that one read has reported. A tag is a text that changes whenever the data behind its name does, such as
/// the digest of a row. Only the tool that writes can compare it with the data.
package struct ReadTags: Sendable, Hashable {
    /// The tag that a read had before a branch below its holder wrote the name.
    struct Overwritten: Sendable, Hashable {
        let tag: String
        var writer: Author
    }

    /// A call reports at most so many tags, and a name with its tag has at most so many bytes.
    package static let most: Int = 2_000
    package static let mostBytes: Int = 16_384

    package var current: [String: String]
    /// The tags with which the run has got the read from its parent, as far as it has changed them.
    var parents: [String: String] = [:]
    var overwritten: [String: Overwritten] = [:]

    package init(_ current: [String: String]) { self.current = current }

    /// A name as people and models read it. Its part up to a tab only tells stores apart.
    static func shown(_ name: String) -> String { String(name.split(separator: "\t").last ?? "") }

    /// The tags for an author below the holder. It has not seen what its siblings have written.
    func seen(by author: Author) -> [String: String] {
        var tags: [String: String] = current
        for (name, old) in overwritten where author.isSibling(of: old.writer) {
            tags[name] = old.tag
        }
        return tags
    }

    /// Lets an author know the writes that had ended before it began.
    mutating func acceptWrites(before author: Author) {
        overwritten = overwritten.filter { !author.follows($0.value.writer) }
    }

    /// - Parameter branch: The writer, unless that is the holder of the read.
    mutating func replace(_ name: String, with tag: String, by branch: Author?, isOfParent: Bool) {
        guard let old = current.updateValue(tag, forKey: name) else { return }
        if isOfParent, parents[name] == nil { parents[name] = old }
        overwritten[name] = branch.map { Overwritten(tag: overwritten[name]?.tag ?? old, writer: $0) }
    }
}
