extension JSONSchema {
    /// Asks a model in words for a last answer that fits.
    package var order: String {
        "Your last answer must be JSON that fits this schema, and nothing else, not even Markdown: \(json.text)"
    }
}
