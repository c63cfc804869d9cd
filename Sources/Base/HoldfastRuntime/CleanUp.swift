/// Calls `cleanUp` after `body`, also if that throws. It stands in for `defer`, in which Swift cannot wait.
package func withCleanUp<Value>(_ cleanUp: () async -> Void, after body: () async throws -> Value) async throws -> Value
{
    let result: Result<Value, any Error>
    do { result = .success(try await body()) } catch { result = .failure(error) }
    await cleanUp()
    return try result.get()
}
