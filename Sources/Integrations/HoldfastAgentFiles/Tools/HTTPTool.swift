import HoldfastAgents
import HoldfastDocuments
import HoldfastHTTP
import HoldfastLocks
import HoldfastResources
import HoldfastRuntime

/// A tool that sends a request for each call.
struct HTTPTool: Sendable {
    let request: RequestLine
    let headers: [String: Template]
    /// Arguments that stand in the query, whatever the method.
    var query: Set<String> = []
    var styles: [String: QueryStyle] = [:]
    /// The media type of the body. With one, DELETE and GET can have a body too.
    var bodyType: String?
    var headerArguments: Set<String> = []
    /// See ``ToolDescription``.
    var bodyNames: [String: String] = [:]
    var bodyArgument: String?
    var keyPlacement: KeyPlacement?
    /// Whether a write sends the tag of its read. Nil sends a strong tag to the address that it came from.
    var ifMatch: Bool?
    /// Whether requests carry the number of their attempt, for a look-up that fences.
    var sendsAttempt: Bool = false
    let effect: ToolEffect
    let timeLimit: Duration
    let client: HTTPClient
    let runtime: any Runtime
    let variable: @Sendable (String) -> String?

    private var isRepeatable: Bool { if case .unprotected = effect { false } else { true } }

    @Sendable func call(_ arguments: JSONValue, _ context: ToolContext) async throws -> JSONValue {
        var request = try httpRequest(arguments, context, context.token)
        let expected: String? = try expectedTag(arguments, context)
        if request.headers["If-Match"] == nil { request.headers["If-Match"] = expected }
        let response: HTTPResponse
        do {
            response = try await client.send(request)
        } catch {
            context.access?.reportOutage()
            throw error.outcome == .notSent ? ToolError.refused(error.description) : .outcomeUnknown(error.description)
        }
        if response.status == 412, expected != nil, !response.head.isAfterResend {
            throw ToolError.conflict("the server answered with status 412")
        }
        if let access = context.access {
            access.report(try tag(response.head.isSuccess ? response.head.headers["ETag"] ?? "" : "", arguments))
            if effect == .pure, [404, 410].contains(response.status) { access.reportAbsence() }
            if response.status >= 500 || [401, 408, 429].contains(response.status) { access.reportOutage() }
        }
        if response.head.isSuccess, ModelAttachment.mediaType(of: response.body) != nil {
            do { return try ModelAttachment(response.body).json } catch {
                return .string("[a file is left out: \(error)]")
            }
        }
        let text = response.decodedText
        let said = text.isEmpty ? nil : String(text.prefix(4000))
        let status = "the server answered with status \(response.status)"
        switch HTTPVerdict(
            response.head, isRepeatable: isRepeatable, isRepeated: context.attempt > 1, now: runtime.wallTime)
        {
        case .succeeded: return text.isEmpty ? .null : ResultSource.result(text)
        case .refused: throw ToolError.refused(status, body: said)
        case .later(let pause):
            // Only "too many requests" proves that the server has not begun the work.
            let mayHaveActed: Bool = response.status != 429 && effect != .pure
            throw Postponement.of(context, after: pause, because: status, mayHaveActed: mayHaveActed, runtime)
        case .unknown: throw ToolError.outcomeUnknown(status, body: said)
        }
    }

    /// A server compares `If-Match` with the resource that the request is for, and never accepts a weak tag (RFC 9110,
    /// 13.1.1). So other tags are sent only if the file says that the server takes them.
    private func expectedTag(_ arguments: JSONValue, _ context: ToolContext) throws(ToolError) -> String? {
        guard ifMatch != false, let known = context.access?.expectedTags, !known.isEmpty else { return nil }
        let target: EntityTag = try tag("", arguments)
        let same: String? = known.last { $0.resource == target.resource }?.value
        if ifMatch == true { return same ?? known.last { $0.origin == target.origin }?.value }
        return same?.hasPrefix("W/") == true ? nil : same
    }

    private func tag(_ value: String, _ arguments: JSONValue) throws(ToolError) -> EntityTag {
        let origin: String = try fill(request.origin, arguments)
        return EntityTag(
            value, origin: origin, resource: origin + (try fill(request.target, arguments)).prefix { $0 != "?" })
    }

    func httpRequest(
        _ arguments: JSONValue, _ context: ToolContext, _ token: FencingToken?
    ) throws -> HTTPRequest {
        let placed = headerArguments.union(request.target.arguments)
        var rest = (arguments.object ?? [:]).filter { !placed.contains($0.key) }
        let target = try fill(request.target, arguments)
        try checkPath(target, arguments)
        var url = try fill(request.origin, arguments) + target
        let hasBody =
            [.post, .put, .patch].contains(request.method) || bodyType != nil && !query.isSuperset(of: rest.keys)
        var fields: HTTPHeaders = ["Accept": "application/json"]
        if hasBody { fields["Content-Type"] = bodyType ?? "application/json" }
        for name in headerArguments where arguments[name] ?? .null != .null { fields[name] = try arguments.word(name) }
        for (name, template) in headers { fields[name] = try fill(template, arguments) }
        if let keyPlacement, let field = keyPlacement.field {
            rest[field] = .string(keyPlacement.key(of: context))
        } else if let keyPlacement {
            fields[keyPlacement.header ?? FencingHeaders.key] = keyPlacement.key(of: context)
        } else {
            fields[FencingHeaders.key] = try IdempotencyKey(context.idempotencyKey).headerText
        }
        let (asked, body) = (
            rest.filter { !hasBody || query.contains($0.key) }, rest.filter { hasBody && !query.contains($0.key) }
        )
        let pairs: [String] = asked.filter { $0.value != .null }.sorted { $0.key < $1.key }
            .flatMap { QueryStyle.pairs($0.key, $0.value, styles[$0.key]) }
        if !pairs.isEmpty { url += (url.contains("?") ? "&" : "?") + pairs.joined(separator: "&") }
        if sendsAttempt { fields["Holdfast-Attempt"] = "\(context.attempt)" }
        if let token { fields[FencingHeaders.token] = token.description }
        return HTTPRequest(
            request.method, url, headers: fields, body: hasBody ? bytes(body, fields["Content-Type"] ?? "") : nil,
            isRepeatable: isRepeatable, timeout: timeLimit)
    }

    private func bytes(_ arguments: [String: JSONValue], _ type: String) -> [UInt8] {
        let named: [String: JSONValue] = Dictionary(arguments.map { (bodyNames[$0] ?? $0, $1) }) { first, _ in first }
        guard let body = bodyArgument.map({ arguments[$0] }) ?? JSONValue.object(named) else { return [] }
        return HTTPBodyForm.bytes(body, type: type) { name in
            // Without a document that says otherwise, nested fields are written with brackets.
            bodyType == nil ? .deep : styles[bodyNames.first { $0.value == name }?.key ?? name]
        }
    }

    /// Arguments are percent-encoded. Variables are the operator's, and stay as they are.
    private func fill(_ template: Template, _ arguments: JSONValue) throws(ToolError) -> String {
        try template.filled { name throws(ToolError) in
            try arguments.word(name).percentEncoded
        } variable: { name throws(ToolError) in
            guard let value = variable(name) else { throw .refused("the variable \(name) is not set") }
            return value
        }
    }

    /// An empty argument or one of dots would lead to another path than the file says.
    private func checkPath(_ target: String, _ arguments: JSONValue) throws(ToolError) {
        var isPath = true
        for part in request.target.parts where isPath {
            switch part {
            case .text(let text): isPath = !text.contains("?")
            case .argument(let name):
                if try arguments.word(name).isEmpty { throw .refused("the argument \(name) must not be empty") }
            case .variable, .context: break
            }
        }
        let path = target.prefix { $0 != "?" }
        if path.split(separator: "/").contains(where: { $0 == "." || $0 == ".." }) {
            throw .refused("an argument must not be '.' or '..' here")
        }
    }
}
