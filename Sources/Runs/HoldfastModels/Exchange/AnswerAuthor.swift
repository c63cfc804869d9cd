/// The server and the model that have written an answer. Any other would refuse its signatures and thoughts.
struct AnswerAuthor: Sendable {
    let model: String
    /// A digest, because an address may have credentials.
    private let mark: JSONValue

    init(model: String, baseURL: String) {
        self.model = model
        let address = baseURL.prefix { $0 != "?" }.split(separator: "/").joined(separator: "/")
        mark = .string(String(RunNames.digest("\(address) \(model)").prefix(16)))
    }

    func marking(_ response: ModelResponse) -> ModelResponse {
        var marked = response
        marked.echo = response.echo?.adding(["by": mark])
        for (index, call) in response.calls.enumerated() { marked.calls[index].echo = call.echo?.adding(["by": mark]) }
        return marked
    }

    /// The request with only the texts and the calls of other authors. Earlier releases marked no answer.
    func withoutOthers(_ request: ModelRequest) -> ModelRequest {
        var request = request
        request.echoes = request.echoes.filter { $0["by"] == mark }
        _ = request.changeCallEchoes { ($0["by"] ?? mark) == mark ? .some($0) : .none }
        return request
    }
}
