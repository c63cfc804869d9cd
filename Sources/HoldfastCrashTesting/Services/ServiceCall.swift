import HoldfastAgents
import HoldfastHTTP

/// A request that matches a route of the crash file.
struct ServiceCall: Sendable {
    let route: Route
    /// Equal for requests that ask for the same effect, also in different runs.
    let identity: String
    /// Nil if the request has no idempotency key, or the service knows none.
    let key: String?
    /// Why the route does not fit the request.
    let mistake: String?
    /// The id of a call over MCP.
    private let messageID: JSONValue?

    /// - Parameter run: The id of the run, which must not make effects of two runs differ.
    init?(_ exchange: Exchange, routes: [Route], run: String) {
        let message: JSONValue? = try? JSONValue(bytes: exchange.body)
        if message?["method"] == "tools/call", let call = message?["params"],
            let route = routes.first(where: { $0.tool != nil && $0.tool == call["name"]?.string })
        {
            let key: String? = route.keys.flatMap { call["_meta"]?[$0]?.string ?? exchange.headers[$0] }
            self.init(route, fields: call["arguments"] ?? [:], key: key, messageID: message?["id"] ?? .null, run: run)
            return
        }
        guard let route = routes.first(where: { $0.match(exchange) != nil }) else { return nil }
        let fields: JSONValue = JSONValue.object(exchange.fields).with(route.match(exchange) ?? [:])
        self.init(route, fields: fields, key: route.keys.flatMap { exchange.headers[$0] }, messageID: nil, run: run)
    }

    /// - Parameter key: The key, if it travels outside of the fields.
    init(_ route: Route, fields: JSONValue, key: String?, messageID: JSONValue? = nil, run: String) {
        /// `payee.iban` looks into an object.
        func field(_ name: String) -> JSONValue? {
            fields[name] ?? name.split(separator: ".").reduce(Optional(fields)) { $0?[String($1)] }
        }
        let present: [String] = (fields.object ?? [:]).keys.sorted()
        let names: [String] = route.same ?? present.filter { $0 != route.keys }
        let values: [String] = names.map { "\($0)=\(field($0)?.text ?? "none")" }
        let keyField: JSONValue? = route.keys.flatMap(field).flatMap { $0 == .null ? nil : $0 }
        self.route = route
        self.key = key ?? keyField.map { $0.string ?? $0.text }
        self.messageID = messageID
        identity = ([route.title] + values).joined(separator: " ").replacing(run, with: "{run}")
        let list: String = present.isEmpty ? "none" : present.joined(separator: ", ")
        let missing: String? = names.first { field($0) == nil }
        mistake = missing.map { "'same' names the field \($0), but \(route.title) has \(list)" }
    }

    /// The stand-in's answer.
    /// - Parameter number: Names the effect, so that a repeated request gets the same answer.
    func success(number: Int) -> Answer {
        let value: JSONValue = route.answer ?? ["id": .string("receipt\(number)"), "status": "succeeded"]
        return messageID.map { StandInMCP.result(value, isError: false, id: $0) } ?? Answer(json: value)
    }

    /// The answer to a key that came with another request before.
    var conflict: Answer {
        let message: String = "error: this idempotency key was used for another request"
        return messageID.map { StandInMCP.result(.string(message), isError: true, id: $0) } ?? .error(422, message)
    }

    /// Whether the answer of a real service says that it has done the work.
    func isAccepted(by answer: Answer) -> Bool {
        guard answer.isSuccess else { return false }
        guard let messageID else { return true }
        return answer.values.contains {
            $0["id"] == messageID && $0["result"] != nil && $0["result"]?["isError"] != true
        }
    }
}
