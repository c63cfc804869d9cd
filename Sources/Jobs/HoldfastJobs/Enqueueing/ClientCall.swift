package import HoldfastJSON

/// A call of a client, such as `enqueue`, that each replay of a workflow's code would make again.
package struct ClientCall: Sendable {
    /// Makes steps of such calls.
    package protocol Recorder: Sendable {
        /// Whether the caller is the workflow's code, and not one of its steps.
        var isInCode: Bool { get }

        /// - Throws: ``Refusal``, or what a step throws.
        func record(_ call: ClientCall) async throws -> JSONValue
    }

    /// An error that proves that the call had no effect, in a form that the journal keeps.
    package struct Refusal: Error, Codable, CustomStringConvertible {
        package let code: String
        package let names: [String]
        package let description: String

        package init(_ code: String, names: [String] = [], _ description: String) {
            self.code = code
            self.names = names
            self.description = description
        }
    }

    /// Gets 32 hexadecimal digits that are equal in all attempts, and whether an earlier attempt has begun.
    package typealias Send = @Sendable (_ key: String, _ isRepeated: Bool) async throws -> JSONValue

    @TaskLocal package static var inheritedRecorder: (any Recorder)?

    /// Nil unless the caller is a workflow's code.
    package static var recorder: (any Recorder)? { inheritedRecorder.flatMap { $0.isInCode ? $0 : nil } }

    /// Makes no steps of the calls in `body`. Holdfast's own reads differ from one execution to the next.
    package static func unrecorded<Value, Failure>(
        _ body: () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let result = await $inheritedRecorder.withValue(nil) { () async -> Result<Value, Failure> in
            do throws(Failure) { return .success(try await body()) } catch { return .failure(error) }
        }
        return try result.get()
    }

    package let name: String
    /// What the journal shows.
    package let arguments: [String: JSONValue]
    /// The rest of what a replay must repeat. It may be large, so the journal keeps its digest.
    package let content: JSONValue
    /// Nil if the caller only needs the key.
    package let send: Send?

    package init(_ name: String, _ arguments: [String: JSONValue], content: JSONValue, send: Send? = nil) {
        self.name = name
        self.arguments = arguments
        self.content = content
        self.send = send
    }
}
