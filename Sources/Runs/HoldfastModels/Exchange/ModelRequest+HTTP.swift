package import HoldfastHTTP

extension HTTPRequest {
    /// A request to a model's server.
    ///
    /// - Parameters:
    ///   - base: The address that the user gave. A query, such as Azure's `api-version`, stays behind the path.
    ///   - operation: Follows the path of `base`.
    ///   - silence: The longest time without a byte. The whole answer may take an hour, or six times as long.
    package static func toModel(
        _ base: String, _ operation: String, _ headers: HTTPHeaders, _ body: JSONValue, streams: Bool,
        silence: Duration, writer: JSONWriter = JSONWriter()
    ) -> HTTPRequest {
        var headers = headers
        headers["Content-Type"] = "application/json"
        headers["Accept"] = streams ? "text/event-stream" : "application/json"
        var request = HTTPRequest(
            .post, url(base, operation), headers: headers, body: Array(writer.text(of: body).utf8), isRepeatable: true,
            timeout: max(silence * 6, .seconds(3600)))
        request.stallTimeout = silence
        // A stream takes some 300 bytes for each token.
        request.bodyLimit = 256 << 20
        return request
    }

    static func url(_ base: String, _ operation: String) -> String {
        let parts = base.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        var path = parts.first ?? ""
        while path.last == "/" { path.removeLast() }
        return path + operation + (parts.count > 1 ? "?" + parts[1] : "")
    }
}

extension ModelRequest {
    /// Writes the schemas in the order of their authors, under the names that the three APIs have for them.
    var writer: JSONWriter {
        var writer = JSONWriter()
        let schemas = Dictionary(tools.map { ($0.parameters.json, $0.parameters.text($0.parameterLayout)) }) { $1 }
        writer.spellings = ["parameters": schemas, "input_schema": schemas]
        writer.spellings["schema"] = output.map { [$0.json: $0.text()] }
        return writer
    }
}

extension JSONValue {
    /// An object with these members as well. They replace others of the same name.
    func adding(_ members: [String: JSONValue]) -> JSONValue {
        .object((object ?? [:]).merging(members) { _, added in added })
    }
}
