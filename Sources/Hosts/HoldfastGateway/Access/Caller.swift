import HTTPTypes
import HoldfastAgents

/// Who sends a request, and what they may do.
struct Caller: Sendable, Hashable {
    /// The name of the token or of the person, for the record.
    let name: String
    let scopes: Set<AccessScope>
    let limits: TokenLimits
    /// The tokens that these rights rest on. Empty on a gateway without tokens.
    let tokens: [AccessToken]

    /// The holder of ``GatewayConfiguration/ownToken``.
    static let local = Caller(name: "local", scopes: Set(AccessScope.allCases), limits: TokenLimits(), tokens: [])
    /// Someone without a token, at a route that is open to all.
    static let anyone = Caller(name: "anyone", scopes: [], limits: TokenLimits(), tokens: [])

    /// Whether the caller sent a token of its own, and did not come through a proxy's single sign-on.
    var hasSecret: Bool { if case .secret? = tokens.first?.proof { true } else { false } }

    /// See ``AccessToken/controlsEffects``. A person's own token comes after that of the proxy.
    var controlsEffects: Bool { tokens.last?.controlsEffects ?? (self == .local) }

    /// Names the owner of an MCP session, which ends when one of these tokens is revoked.
    var sessionOwner: String { ([name] + tokens.map(\.key)).joined(separator: " ") }

    var actor: Audit.Actor { Audit.Actor(name, tokens.isEmpty ? .claimed : hasSecret ? .token : .proxy) }

    var reach: RunReach { RunReach(self) }

    /// - Throws: a refusal unless the caller's limits allow this name.
    func check(_ kind: TokenLimits.Kind, _ name: String) throws(Refusal) {
        guard !limits.allows(kind, name) else { return }
        throw Refusal(
            .forbidden, "limit", "the limits of the token \(self.name) do not include the \(kind) \(name.prefix(200))"
        ).ofToken(actor, because: "limit")
    }
}

extension Caller {
    init(_ token: AccessToken) {
        self.init(name: token.name, scopes: token.scopes, limits: token.limits, tokens: [token])
    }

    /// A person who has signed in at a proxy.
    /// - Parameter own: The person's line in the token file. Without one, the person has the rights of the proxy.
    init(person name: String, own: AccessToken?, proxy: AccessToken) {
        let rights: AccessToken = own ?? proxy
        self.init(name: name, scopes: rights.scopes, limits: rights.limits, tokens: [proxy, rights])
    }
}
