import HTTPTypes
import HoldfastAgents
import Hummingbird

/// The pages for people who have a token, and for those who may not do what they asked for.
extension Dashboard {
    var sessionEndpoints: [Endpoint] {
        [
            Endpoint(
                .post, "/sign-in", nil, group: nil, "Begins a session of a browser.", body: .bytes, answers: []
            ) { call in
                let form = try Form(call)
                let cookie = try services.beginSession(form["token"].filter { !$0.isWhitespace }, call)
                return Self.response(cookie, next: form["next"])
            },
            Endpoint(
                .get, "/sign-in", nil, group: nil, "Begins a session with the link that the gateway has printed.",
                parameters: [.init(name: "token", schema: .string(length: 1...200))], answers: []
            ) { call in
                let secret = call.text("token") ?? ""
                // With the tokens of a file, another site could sign a browser in under a name of its choice.
                let isOwn = services.authenticator.caller(with: secret) == .local
                return Self.response(try services.beginSession(isOwn ? secret : "", call), next: "/")
            },
            Endpoint(
                .post, "/sign-out", nil, group: nil, "Ends the session of a browser.", body: .bytes, answers: []
            ) { call in Self.response(services.endSession(call), next: "/") },
        ]
    }

    private static func response(_ cookie: String, next: String) -> Response {
        var response = Response(local: next)
        response.headers[.setCookie] = cookie
        return response
    }
}

extension Refusal {
    /// A page for a browser, JSON for a program.
    func response(to request: Request, under base: BasePath) -> Response {
        guard request.headers[.accept]?.contains("text/html") ?? false else { return response }
        // After signing in, a browser can show this page again, but not repeat a form.
        let isRetry = request.uri.path == "/sign-in"
        let next = request.method == .get && !isRetry ? request.uri.description : "/"
        var response = Response(page: page(next: next, isRetry: isRetry).markup, under: base, status: status)
        response.headers.append(contentsOf: headers)
        return response
    }

    /// - Parameter isRetry: Whether the browser has just sent a token.
    private func page(next: String, isRetry: Bool) -> Page {
        if status == .unauthorized {
            return Page(
                nil, .wait, "Sign in",
                """
                <p class="lead">\(isRetry ? "This token is not valid." : "This gateway needs a token.")
                If you have started the gateway without a token file, open the link that it has printed.</p>
                <form class="sheet" method="post" action="/sign-in">
                <input type="hidden" name="next" value="\(next)"><label for="token">Token</label>
                <div class="row"><input class="grow" id="token" name="token" type="password" required autofocus
                autocomplete="current-password"><button class="main">Sign in</button></div></form>
                """)
        }
        return Page(
            nil, .bad, status == .notFound ? "Not found" : "Not done",
            """
            <p class="lead">\(detail.sentence)</p>
            <p><a href="/">Go to the first page</a></p>
            """)
    }
}
