import HTTPTypes
import HoldfastAgents
import HoldfastRedis
import Hummingbird
import NIOCore

/// The pages for people. Each one answers a question with its headline: what needs me, what do the runs do, is work
/// flowing, are the locks healthy.
struct Dashboard: Sendable {
    let services: GatewayServices
    let pace: WorkPace
    let health: LockHealth

    init(services: GatewayServices) {
        self.services = services
        pace = WorkPace(services.runtime)
        health = LockHealth(services.locks, services.transport, services.runtime)
    }

    var endpoints: [Endpoint] {
        [
            questionEndpoints, runEndpoints, effectEndpoints, scheduleEndpoints, jobEndpoints, lockEndpoints,
            sessionEndpoints,
        ]
        .flatMap(\.self) + [
            asset("dashboard.css", "text/css", PackageResources.dashboard_css),
            asset("dashboard.svg", "image/svg+xml", PackageResources.dashboard_svg),
            asset("dashboard.js", "text/javascript", PackageResources.dashboard_js),
        ]
    }

    private func asset(_ name: String, _ type: String, _ bytes: [UInt8]) -> Endpoint {
        Endpoint(.get, "/\(name)", nil, group: nil, "A part of all pages.", answers: []) { _ in
            Response(
                status: .ok, headers: [.contentType: "\(type); charset=utf-8", .cacheControl: "max-age=60"],
                body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
        }
    }

    /// Reads a page. The token needs the scope `read`.
    func page(
        _ path: String, _ summary: String, parameters: [Endpoint.Parameter] = [],
        _ page: @escaping @Sendable (Call) async throws -> Page
    ) -> Endpoint {
        self.page(.get, path, .read, summary, parameters: parameters, page)
    }

    /// Answers a request, also that of a form, with a page.
    func page(
        _ method: HTTPRequest.Method, _ path: String, _ scope: AccessScope, _ summary: String,
        parameters: [Endpoint.Parameter] = [], _ page: @escaping @Sendable (Call) async throws -> Page
    ) -> Endpoint {
        Endpoint(
            method, path, scope, group: nil, summary, parameters: parameters, body: method == .get ? .none : .bytes,
            answers: []
        ) { call in
            let read: PartialRead = PartialRead()
            // A form must not act on a part of the runs as if it were all.
            let policy: OutagePolicy = method == .get ? .skip(read) : .failFast
            var page: Page = try await policy.apply { try await page(call) }
            try await OutagePolicy.skip(read).apply {
                if call.caller.scopes.contains(.read),
                    let filter = try await services.narrowed(RunFilter(), for: call.caller)
                {
                    page.questions = try await services.runs.approvals(matching: filter, limit: 0).count
                    if let unfinished = page.unfinished {
                        page.questions += unfinished
                    } else if call.caller.reach.isEverything {
                        page.questions += try await services.runs.effects.unfinishedCounts().values.reduce(0, +)
                    }
                }
            }
            if call.caller.scopes.contains(.read), call.caller.limits.isEmpty {
                let controls = try? await OutagePolicy.failFast.apply { try await services.runs.effects.controls() }
                page.switches = controls?.switches.map { "\($0.setting.rawValue) for \($0.scope)" } ?? []
            }
            page.missingShards = read.missing.map { call.caller.limits.isEmpty ? $0.description : $0.summary }
            page.caller = call.caller
            return Response(page: page.markup, under: services.base)
        }
    }

    /// Does what a form asks for, and shows the page with the form again.
    func form(
        _ path: String, _ scope: AccessScope, _ summary: String, back: String,
        _ action: @escaping @Sendable (Call, Form) async throws -> Void
    ) -> Endpoint {
        Endpoint(.post, path, scope, group: nil, summary, body: .bytes, answers: []) { call in
            try await action(call, Form(call))
            return Response(backFrom: call, under: services.base, or: back)
        }
    }
}
