extension Sequence {
    /// The elements with these ids, in their order. It merges the answers of several partitions.
    func ordered(like ids: [String], by id: (Element) -> String) -> [Element] {
        let elements: [String: Element] = Dictionary(map { (id($0), $0) }) { first, _ in first }
        return ids.compactMap { elements[$0] }
    }
}
