/// A JSON answer that the model has written as a block of code in Markdown, often after a sentence.
///
/// Servers that do not force their models to write JSON send it so.
package enum WrittenJSON {
    /// The answer without anything around its JSON. Other answers stay as they are.
    package static func found(in response: ModelResponse, _ request: ModelRequest) -> ModelResponse {
        guard request.output != nil, response.calls.isEmpty, let text = response.text,
            (try? JSONValue(text: text)) == nil
        else { return response }
        let blocks = text.matches(of: /```[a-zA-Z]*\s*\n(.*?)\n\s*```/.dotMatchesNewlines()).map(\.output.1)
        guard blocks.count == 1, (try? JSONValue(text: String(blocks[0]))) != nil else { return response }
        var response = response
        response.text = String(blocks[0])
        return response
    }
}
