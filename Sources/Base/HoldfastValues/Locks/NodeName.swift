/// The names of lock nodes for people, as 'holdfast cluster status' shows them: `node-1` is the first of the list.
package enum NodeName {
    /// - Parameter index: Nil for a damaged record.
    package static func of(_ index: Int?) -> String { index.map { "node-\($0 + 1)" } ?? "no node" }

    package static func index(of name: String) -> Int? {
        guard name.hasPrefix("node-"), let number = Int(name.dropFirst(5)), number > 0 else { return nil }
        return number - 1
    }
}
