/// The elements of a stored list that have no partner yet. Their index keeps a long list from taking quadratic time.
struct UnpairedElements {
    private enum Key: Hashable {
        case content(StoredJSON)
        case id(StoredJSON)
    }

    private(set) var indices: Set<Int>
    private var candidates: [Key: ArraySlice<Int>] = [:]

    init(keys: [StoredJSON], ids: [StoredJSON?]) {
        indices = Set(keys.indices)
        for index in keys.indices {
            candidates[.content(keys[index]), default: []].append(index)
            if let id = ids[index] { candidates[.id(id), default: []].append(index) }
        }
    }

    /// Takes the first element that has this key and fits, or else the first one with this id.
    mutating func take(key: StoredJSON, id: StoredJSON?, fits: (Int) -> Bool = { _ in true }) -> Int? {
        if let index = take(.content(key), fits) { return index }
        return id.flatMap { take(.id($0)) { _ in true } }
    }

    private mutating func take(_ key: Key, _ fits: (Int) -> Bool) -> Int? {
        let left = candidates[key]?.drop { !indices.contains($0) }
        candidates[key] = left
        guard let index = left?.first(where: { indices.contains($0) && fits($0) }) else { return nil }
        return indices.remove(index)
    }
}
