/// The ranges in which to read a list or a sorted set whose entries others remove meanwhile.
///
/// A removal moves all later entries forward, so pages that only touch would skip some. These overlap, and a page
/// counts only if it begins with an entry that was seen. So every entry that stays is seen, and only once.
package struct OverlappingPages {
    private let step: Int
    private var seen: Set<String> = []
    /// The places to read next; nil at the end.
    package private(set) var range: ClosedRange<Int>?

    package init(step: Int = 500) {
        self.step = step
        range = 0...2 * step - 1
    }

    /// - Parameter page: The entries in ``range``.
    /// - Returns: those that are new.
    package mutating func unseen<Entry>(in page: [Entry], id: (Entry) -> String) -> [Entry] {
        guard let first = range?.lowerBound else { return [] }
        let hasGap: Bool = first > 0 && page.first.map { seen.contains(id($0)) } != true
        let next: Int = first + (hasGap ? -step : step)
        range = hasGap || page.count == 2 * step ? next...next + 2 * step - 1 : nil
        return hasGap ? [] : page.filter { seen.insert(id($0)).inserted }
    }
}
