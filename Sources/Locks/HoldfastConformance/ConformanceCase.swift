public import HoldfastResources

/// One requirement for every fenced resource, as a test that you can run on any adapter.
///
/// ```swift
/// @Test(arguments: ConformanceCase.all) func conforms(_ conformance: ConformanceCase) async throws {
///     try await conformance.run { name in try MyResource(name, on: store) }
/// }
/// ```
/// Each case uses its own resource names, so that one store can serve all cases, once. The cases never sleep and do not
/// depend on timing.
public struct ConformanceCase: Sendable, CustomStringConvertible {
    /// Opens a handle to the resource with that name in the tested store. Several handles with the same name must refer
    /// to the same resource.
    public typealias Opener = @Sendable (_ name: String) async throws -> any FencedResource

    /// The requirement.
    public let description: String
    private let body: @Sendable (Opener) async throws -> Void

    init(_ description: String, _ body: @escaping @Sendable (Opener) async throws -> Void) {
        self.description = description
        self.body = body
    }

    /// Runs the test.
    /// - Throws: ``Violation`` when the requirement is not met, or an unexpected error of the adapter.
    public func run(_ open: Opener) async throws { try await body(open) }

    /// All cases.
    public static let all: [ConformanceCase] = fences + once + values + names + crowds
}
