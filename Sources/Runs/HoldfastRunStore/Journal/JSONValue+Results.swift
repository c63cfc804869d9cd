import HoldfastJobs

extension JSONValue {
    /// The result of work that has succeeded, so an error would invite a model to repeat the work. Whole numbers beyond
    /// `Int64` become strings. A result that is not JSON, like one with Python's `NaN`, becomes one string.
    package init(result bytes: [UInt8]) {
        self =
            JSONValue(keepingDigits: bytes) ?? (try? JSONValue(exactly: bytes))
            ?? .string(Pickle.shown(bytes))
        if string == nil { ResultSource.note(JSONSource(bytes)) }
    }

    /// A stored value for a model, which may write it back: replacing bytes would damage it.
    package init(storedText bytes: [UInt8]) throws(ToolError) {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw .refused("the value is not text in UTF-8, so this tool cannot show it")
        }
        self = .string(text)
    }
}
