import HTTPTypes
import HoldfastAgents

/// Finds out who sends a request.
struct Authenticator: Sendable {
    private let tokens: AccessTokens?
    /// The digest of ``GatewayConfiguration/ownToken``. Nil if there are ``tokens``.
    private let ownDigest: String?
    /// The field in which a proxy names the person who has signed in.
    private let userHeader: HTTPField.Name
    private let rate: RequestRate

    init(_ configuration: GatewayConfiguration, rate: RequestRate) {
        tokens = configuration.tokens
        ownDigest = tokens == nil ? AccessToken.digest(of: configuration.ownToken) : nil
        userHeader = HTTPField.Name(configuration.userHeader) ?? .forwardedUser
        self.rate = rate
    }

    /// The holder of a secret. The search compares digests, so its duration tells nothing about a secret.
    func caller(with secret: String) -> Caller? {
        guard let tokens else { return AccessToken.digest(of: secret) == ownDigest ? .local : nil }
        return tokens.token(for: secret).map(Caller.init)
    }

    /// - Parameter isCrossOrigin: Whether a page of another site sends the request. Browsers add cookies to such a
    ///   request by themselves, also those of a proxy, so only a token in `Authorization` counts.
    func caller(_ headers: HTTPFields, isCrossOrigin: Bool) throws(Refusal) -> Caller {
        var caller: Caller?
        if !isCrossOrigin || headers.contains(.authorization) {
            caller = Credentials.secret(in: headers).flatMap(self.caller(with:))
        }
        if caller == nil, !isCrossOrigin, let tokens { caller = try person(headers, tokens) }
        guard let caller else {
            try rate.checkStranger()
            let refusal: Refusal = Self.refusal(
                "send a valid token: Authorization: Bearer TOKEN"
                    + (tokens == nil ? ". It stands in the link that the gateway has printed at its start" : ""))
            let hasSecret: Bool = Credentials.secret(in: headers) != nil || headers.contains(.proxyToken)
            throw hasSecret ? refusal.ofToken(Caller.anyone.actor, because: "unknown") : refusal
        }
        // The rate keeps clients from starving each other, and the gateway's own user is its only client.
        if tokens != nil { try rate.check(caller.name) }
        if let expired = caller.tokens.first(where: \.hasExpired) {
            throw Self.refusal("the token \(expired.name) has expired: ask for a new one")
                .ofToken(caller.actor, because: "expired")
        }
        return caller
    }

    private static func refusal(_ detail: String) -> Refusal {
        var refusal = Refusal(.unauthorized, "token", detail)
        refusal.headers[.wwwAuthenticate] = "Bearer"
        return refusal
    }

    /// Everybody can send a name. It counts only beside the secret of a proxy.
    private func person(_ headers: HTTPFields, _ tokens: AccessTokens) throws(Refusal) -> Caller? {
        guard let proxy = headers[.proxyToken].flatMap(tokens.proxy), let sent = headers[userHeader] else { return nil }
        // Two fields are joined with a comma, which no name has.
        guard AccessToken.isName(sent) else {
            throw Refusal(
                .forbidden, "user", "the proxy must send one name in \(userHeader): 1 to 64 letters, digits and _.@+-")
        }
        let name: String = sent.lowercased()
        return Caller(person: name, own: tokens.person(name), proxy: proxy)
    }
}
