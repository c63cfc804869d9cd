import CoreMetrics
import HTTPTypes
import HoldfastAgents
import HoldfastRedis
import Hummingbird
import Logging
import NIOCore

/// Decides for every request whether it may be done, and by which endpoint.
struct GatewayResponder: HTTPResponder {
    struct Context: RequestContext {
        var coreContext: CoreRequestContextStorage
        let channel: any Channel

        init(source: ApplicationRequestContextSource) {
            coreContext = CoreRequestContextStorage(source: source)
            channel = source.channel
        }
    }

    private let table: EndpointTable
    /// For connections whose event loop has a client of the store.
    private let tables: [ObjectIdentifier: EndpointTable]
    private let hosts: HostRule
    private let sites: CrossOrigin
    private let services: GatewayServices

    init(_ configuration: GatewayConfiguration, _ services: GatewayServices, _ stores: StoreClients) {
        let pages = services.dashboardEndpoints
        table = EndpointTable(services.endpoints + pages)
        tables = stores.byLoop.mapValues { store in
            var services = services
            services.store = store
            return EndpointTable(services.endpoints + pages)
        }
        hosts = HostRule(names: configuration.names)
        sites = CrossOrigin(configuration.allowedOrigins)
        self.services = services
    }

    func respond(to request: Request, context: Context) async throws -> Response {
        guard services.store.configuration.partition != nil else { return await response(to: request, context) }
        return await OutagePolicy.failFast.apply { await response(to: request, context) }
    }

    private func response(to request: Request, _ context: Context) async -> Response {
        let request: Request = services.base.removed(from: request)
        let site: String? = sites.origin(of: request)
        var route: String = "none"
        var run: String?
        var response: Response
        do {
            if site != nil, request.method == .options {
                response = CrossOrigin.preflight(request)
            } else {
                let (endpoint, path) = try find(request, context.channel)
                route = "\(endpoint.method.rawValue) \(endpoint.path)"
                run = path["run"].map { String($0.prefix(200)) }
                let call: Call = try await check(request, endpoint, path, context.channel)
                response = try await Audit.$actor.withValue(call.caller.actor) { try await answer(call, endpoint) }
            }
        } catch {
            let refusal: Refusal = Refusal(error, services.logger)
            refusal.audit(route: route, run: run, from: context.channel.remoteAddress?.ipAddress)
            response = refusal.response(to: request, under: services.base)
        }
        Counter(label: "holdfast_http_requests", dimensions: [("route", route), ("status", "\(response.status.code)")])
            .increment()
        if let site { CrossOrigin.allow(site, in: &response) }
        if let location = response.headers[.location] { response.headers[.location] = services.base.text + location }
        for (name, value) in Self.protection where !response.headers.contains(name) { response.headers[name] = value }
        return request.method == .head ? response.createHeadResponse() : response
    }

    /// Keeps browsers from taking an answer for a page, and from showing a page of the gateway within another one.
    private static let protection: [(HTTPField.Name, String)] = [
        (.xContentTypeOptions, "nosniff"), (.cacheControl, "no-store"), (.referrerPolicy, "no-referrer"),
        (.contentSecurityPolicy, "default-src 'none'; frame-ancestors 'none'"),
    ]

    /// Decides whether a request may open a socket.
    /// - Returns: nil if not. Then the same request gets an ordinary answer, which says why.
    func admit(_ head: HTTPRequest, _ channel: any Channel) async -> WebChannel.Visit? {
        let request = services.base.removed(from: Request(head: head, body: RequestBody(buffer: ByteBuffer())))
        guard let (endpoint, path) = try? find(request, channel),
            let call = try? await check(request, endpoint, path, channel)
        else { return nil }
        return try? await endpoint.visit?(call)
    }

    private func answer(_ call: Call, _ endpoint: Endpoint) async throws -> Response {
        // A waiting request counts as a stream, and ends with its token.
        let place = call.mayWait ? try services.streams.open(for: call) : nil
        defer { withExtendedLifetime(place) {} }
        let response =
            if endpoint.isQuick { try await endpoint.handle(call) } else {
                try await withTaskExecutorPreference(globalConcurrentExecutor) { try await endpoint.handle(call) }
            }
        // Names of tokens and routes have no line breaks, unlike what a request says.
        if !endpoint.isSafe {
            services.logger.info(
                "\(call.caller.name): \(endpoint.method.rawValue) \(endpoint.path): \(response.status.code)")
        }
        return response
    }

    /// - Returns: the endpoint, and the variable parts of the path.
    private func find(_ request: Request, _ channel: any Channel) throws(Refusal) -> (Endpoint, [String: String]) {
        guard hosts.allows(request.head.authority ?? "") else {
            throw Refusal(
                .misdirectedRequest, "host",
                "this server does not know the name in Host: add it with --name, or use the server's address")
        }
        let table = tables[ObjectIdentifier(channel.eventLoop)] ?? table
        switch table.find(request.method, request.uri.path) {
        case .found(let endpoint, let variables): return (endpoint, variables)
        case .none: throw Refusal(.notFound, "no-route", "there is no such path: see /openapi.json")
        case .otherMethods(let methods):
            var refusal = Refusal(
                .methodNotAllowed, "method", "this path takes \(methods.joined(separator: ", ")): see /openapi.json")
            refusal.headers[.allow] = methods.joined(separator: ", ")
            throw refusal
        }
    }

    private func check(
        _ request: Request, _ endpoint: Endpoint, _ path: [String: String], _ channel: any Channel
    ) async throws -> Call {
        let isCrossOrigin: Bool = !OriginRule.allows(request.headers[.origin], authority: request.head.authority ?? "")
        // A browser reads the events of a socket across sites, unlike other answers.
        if isCrossOrigin, !endpoint.isSafe || endpoint.visit != nil, sites.origin(of: request) == nil {
            throw Refusal(.forbidden, "origin", "a page of another site may not do this")
        }
        var caller: Caller = .anyone
        if let scope = endpoint.scope {
            caller = try services.authenticator.caller(request.headers, isCrossOrigin: isCrossOrigin)
            guard caller.scopes.contains(scope) || endpoint.showsOwnRuns && caller.scopes.contains(.run) else {
                throw Refusal(missing: scope, of: caller).ofToken(caller.actor, because: "scope")
            }
        }
        try await services.checkReach(of: caller, endpoint, path)
        return try await Call(request, endpoint, caller: caller, channel: channel, path: path, limits: services.limits)
    }
}
