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
    /// Those of the path, the query and the body, or the arguments of a call over MCP.
    let fields: JSONValue
    /// Nil for a call over MCP.
    private(set) var path: String?
    /// The version of the record on which a write rests; nil if the request names none, or the service checks none.
    private(set) var version: String?
    /// The record that the request has written.
    private(set) var record: String?
    /// The header `Idempotency-Key`, which a service may store without recognising repetitions by it.
    private var reference: String?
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
        path = "/" + exchange.segments.joined(separator: "/")
        version = version ?? route.state.version.flatMap { exchange.headers[$0] }
        reference = exchange.headers["Idempotency-Key"]
    }

    /// - Parameter key: The key, if it travels outside of the fields.
    init(_ route: Route, fields: JSONValue, key: String?, messageID: JSONValue? = nil, run: String) {
        let field: (String) -> JSONValue? = fields.field
        let present: [String] = (fields.object ?? [:]).keys.sorted()
        let names: [String] = route.same ?? present.filter { $0 != route.keys && $0 != route.state.version }
        let values: [String] = names.map { "\($0)=\(field($0)?.text ?? "none")" }
        let keyField: JSONValue? = route.keys.flatMap(field).flatMap { $0 == .null ? nil : $0 }
        self.route = route
        self.key = key ?? keyField.map { $0.string ?? $0.text }
        self.messageID = messageID
        self.fields = fields.replacing(run, with: "{run}")
        version = route.state.version.flatMap(field).flatMap { $0 == .null ? nil : $0.plain }
        identity = ([route.title] + values).joined(separator: " ").replacing(run, with: "{run}")
        let list: String = present.isEmpty ? "none" : present.joined(separator: ", ")
        let missing: String? = names.first { field($0) == nil }
        mistake = missing.map { "'same' names the field \($0), but \(route.title) has \(list)" }
    }

    /// The name under which a race counts the effect. Values that the request only stores are judged by the record at
    /// the end, because the tasks may rightly pass through other values than in a serial order.
    var outcomeName: String {
        guard let record, route.same == nil, route.state.sets == nil else { return identity }
        return "\(route.title) of \(record)"
    }

    func writing(_ record: String) -> ServiceCall {
        var call: ServiceCall = self
        call.record = record
        return call
    }

    /// The stand-in's answer.
    /// - Parameter number: Names the effect, so that a repeated request gets the same answer.
    func success(number: Int) -> Answer { answer(receipt(number: number)) }

    /// The effect in a service's list: the fields of the request, and those of its answer.
    func listed(number: Int, run: String) -> JSONValue {
        var members: [String: JSONValue] = fields.replacing("{run}", with: run).object ?? [:]
        if let reference { members["idempotency_key"] = .string(reference) }
        return .object(members.merging(receipt(number: number).object ?? [:]) { $1 })
    }

    private func receipt(number: Int) -> JSONValue {
        route.answer ?? ["id": .string("receipt\(number)"), "status": "succeeded"]
    }

    /// The answer to a key that came with another request before.
    var conflict: Answer { refusal(422, "error: this idempotency key was used for another request") }

    func answer(_ value: JSONValue) -> Answer {
        messageID.map { StandInMCP.result(value, isError: false, id: $0) } ?? Answer(json: value)
    }

    func refusal(_ status: Int, _ message: String) -> Answer {
        messageID.map { StandInMCP.result(.string(message), isError: true, id: $0) } ?? .error(status, message)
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

extension JSONValue {
    fileprivate func replacing(_ old: String, with new: String) -> JSONValue {
        switch self {
        case .string(let text): .string(text.replacing(old, with: new))
        case .array(let elements): .array(elements.map { $0.replacing(old, with: new) })
        case .object(let members): .object(members.mapValues { $0.replacing(old, with: new) })
        default: self
        }
    }
}
