extension Array where Element: Sendable {
    /// Transforms all elements at the same time, and waits for all of them.
    /// - Throws: The error of the first element that has failed.
    package func concurrentMap<Value: Sendable, Failure: Error>(
        _ transform: @escaping @Sendable (Element) async throws(Failure) -> Value
    ) async throws(Failure) -> [Value] {
        if count == 1 { return [try await transform(self[0])] }
        var results: [Result<Value, Failure>?] = map { _ in nil }
        await withTaskGroup(of: (Int, Result<Value, Failure>).self) { group in
            for (index, element) in enumerated() {
                group.addTask {
                    do throws(Failure) { return (index, .success(try await transform(element))) } catch {
                        return (index, .failure(error))
                    }
                }
            }
            for await (index, result) in group { results[index] = result }
        }
        var values: [Value] = []
        for case let result? in results { values.append(try result.get()) }
        return values
    }
}
