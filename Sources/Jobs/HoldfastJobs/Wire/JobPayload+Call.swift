import HoldfastJSON
import HoldfastRuntime

extension JobPayload {
    /// The arguments of a call, as the JSON text that the producer wrote. Numbers are not rounded.
    public struct Call: Sendable, Hashable {
        /// A JSON array.
        public let arguments: [UInt8]
        /// A JSON object.
        public let keywords: [UInt8]
    }

    /// - Throws: ``JobsError`` with `unreadable` if the payload does not have RQ's form.
    public func call() throws(JobsError) -> Call {
        _ = try function()
        // Our reader checks the syntax. Then it is easy to find the four elements.
        guard let whole = JSONValue(keepingDigits: json)?.array, whole.count == 4, whole[2].array != nil,
            whole[3].object != nil, let parts = JSONParts.elements(json[...]), parts.count == 4
        else {
            do throws(TextError) { try JSONSyntax.check(String(decoding: json, as: UTF8.self)) } catch {
                throw JobsError(.unreadable, "the job's data cannot be read as JSON: \(error)")
            }
            throw JobsError(.unreadable, "the job's data is not RQ's [function, null, arguments, keywords] in JSON")
        }
        return Call(arguments: Array(parts[2]), keywords: Array(parts[3]))
    }
}
