extension Array where Element: Sendable {
    /// Makes a run for each element, several at once.
    ///
    /// - Parameter ended: Gets each result, and the number of results so far. After false, no further run begins.
    /// - Returns: the results in the order of the elements.
    func run<Result: Sendable>(
        atOnce jobs: Int, _ body: @escaping @Sendable (Element) async throws -> Result,
        ended: (Result, _ count: Int) -> Bool
    ) async throws -> [Result] {
        var results: [Int: Result] = [:]
        try await withThrowingTaskGroup(of: (Int, Result).self) { group in
            var (begun, goesOn): (Int, Bool) = (0, true)
            while true {
                while goesOn, begun < count, begun - results.count < jobs {
                    group.addTask { [begun] in (begun, try await body(self[begun])) }
                    begun += 1
                }
                guard let (index, result) = try await group.next() else { break }
                results[index] = result
                goesOn = ended(result, results.count) && goesOn
            }
        }
        return indices.compactMap { results[$0] }
    }
}
