extension ModelExchange {
    /// Providers count some 1,500 tokens for a photo or a page, whatever its size.
    private static let bytesForFile: Int = 6000

    /// The tokens of an answer. They are estimated if the server has reported none.
    func tokens(of response: ModelResponse, to request: ModelRequest) -> TokenUsage {
        let usage = response.completeUsage(inputBytes: Self.size(of: request))
        if usage != response.usage {
            OneTimeWarning.log("the server of \(author.model) reports no usage, so its tokens are estimated")
        }
        return usage
    }

    private static func size(of request: ModelRequest) -> Int {
        let tools = request.tools.map { $0.name + $0.description + $0.parameters.json.text }
        let texts = request.messages.map(\.json.text) + tools + [request.output?.json.text ?? ""]
        return texts.reduce(request.attachments.count * bytesForFile) { $0 + $1.utf8.count }
    }
}
