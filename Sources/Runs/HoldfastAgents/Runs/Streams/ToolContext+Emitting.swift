/// The output of an attempt becomes void if the attempt fails or the call is repeated. Outside a durable run nobody
/// reads it.
extension ToolContext {
    /// Adds a piece of text to the run's stream, without waiting for the store.
    public func emit(text: String) { output?.emit(text: text) }

    /// Adds an event of your own to the run's stream, without waiting for the store.
    /// - Throws: `RunError.invalid` unless the name has 1 to 100 bytes, and the data at most 64 KiB.
    public func emit(_ name: String, _ data: JSONValue = .null) throws(RunError) { try output?.emit(name, data) }
}
