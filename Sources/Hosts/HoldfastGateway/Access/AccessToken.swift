import HoldfastAgents
import HoldfastCrypto
public import HoldfastRuntime
import HoldfastValues

/// A named right to use the gateway. It has the digest of the secret, and not the secret.
public struct AccessToken: Sendable, Hashable {
    /// How the gateway recognises the holder.
    enum Proof: Sendable, Hashable {
        /// The holder sends the secret with this digest.
        case secret(String)
        /// A proxy sends the secret with this digest, and the name of a person who has signed in there.
        case proxy(String)
        /// A proxy sends the token's name.
        case person
    }

    /// Who uses it, for the record: 1 to 64 letters, digits and `_.@+-`.
    public let name: String
    public let scopes: Set<AccessScope>
    /// Whether the token has the scope `effects` too. It may then set switches and caps, permit the calls that those
    /// stop, and undo effects. It needs ``AccessScope/read`` for that.
    public var controlsEffects: Bool = false
    public let limits: TokenLimits
    /// From this time on, gateways refuse the token and end its streams. Nil if it does not expire.
    public var expires: WallTime?
    let proof: Proof

    /// The name of ``controlsEffects`` among the scopes.
    package static let effectsScope: String = "effects"
    package static let scopeNames: [String] = AccessScope.allCases.map(\.rawValue) + [effectsScope]
    private static let expiresWord: String = "expires="

    var hasExpired: Bool { expires.map { $0 <= LiveRuntime().wallTime } ?? false }

    /// Creates a token with a new secret of 256 random bits.
    /// - Returns: the secret, which is not stored anywhere, and the token.
    /// - Throws: ``GatewayError/badToken(_:)`` for a name that cannot be used, or for no scopes.
    public static func create(
        _ name: String, _ scopes: Set<AccessScope>, runtime: any Runtime = LiveRuntime()
    ) throws(GatewayError) -> (secret: String, token: AccessToken) {
        try create(name, scopes, limits: TokenLimits(), runtime: runtime)
    }

    /// Creates a token that reaches only what its limits name.
    /// - Parameter isProxy: Whether the token is for a proxy with single sign-on. Then the scopes and limits are those
    ///   of the people who sign in there, unless they have their own: see ``person(_:_:limits:)``.
    public static func create(
        _ name: String, _ scopes: Set<AccessScope>, limits: TokenLimits, isProxy: Bool = false,
        runtime: any Runtime = LiveRuntime()
    ) throws(GatewayError) -> (secret: String, token: AccessToken) {
        let secret: String = "hf_" + runtime.randomHex(bytes: 32)
        let proof: Proof = isProxy ? .proxy(digest(of: secret)) : .secret(digest(of: secret))
        return (secret, try AccessToken(name: name, scopes: scopes, limits: limits, proof: proof))
    }

    /// The rights of a person who signs in at a proxy. The person has no secret.
    public static func person(
        _ name: String, _ scopes: Set<AccessScope>, limits: TokenLimits = TokenLimits()
    ) throws(GatewayError) -> AccessToken {
        try AccessToken(name: name.lowercased(), scopes: scopes, limits: limits, proof: .person)
    }

    private init(name: String, scopes: Set<AccessScope>, limits: TokenLimits, proof: Proof) throws(GatewayError) {
        guard Self.isName(name) else {
            throw .badToken("\"\(name.prefix(64))\" is not a name: use 1 to 64 letters, digits and _ . @ + -")
        }
        guard !scopes.isEmpty else { throw .badToken("the token \(name) has no scopes") }
        guard !limits.names.values.joined().contains("") else {
            throw .badToken("a limit of the token \(name) is empty: write * for all names")
        }
        do { try RunContext(limits.context).check() } catch {
            throw .badToken("the token \(name) cannot be tied to this context: \(error)")
        }
        self.name = name
        self.scopes = scopes
        self.limits = limits
        self.proof = proof
    }

    /// The word that stands for the proof in a token file. No two tokens of a gateway have the same.
    var key: String {
        switch proof {
        case .secret(let digest): "sha256:\(digest)"
        case .proxy(let digest): "proxy:\(digest)"
        case .person: "person:\(name)"
        }
    }

    /// The token's line in a token file: name, scopes, digest, limits, expiry.
    public var line: String {
        let own: [String] = AccessScope.allCases.filter(scopes.contains).map(\.rawValue)
        let scopes: String = (own + (controlsEffects ? [Self.effectsScope] : [])).joined(separator: ",")
        let expiry: [String] = expires.map { [Self.expiresWord + RQTime.format($0)] } ?? []
        return ([name, scopes, proof == .person ? "person" : key] + limits.words + expiry).joined(separator: " ")
    }

    /// - Throws: ``GatewayError/badToken(_:)`` with a sentence that does not repeat the line, which may hold a secret.
    init(line: some StringProtocol) throws(GatewayError) {
        let words: [String] = line.split(whereSeparator: \.isWhitespace).map { String($0) }
        guard words.count >= 3, words[2] == "person" || ["sha256:", "proxy:"].contains(where: words[2].hasPrefix) else {
            throw .badToken("a line has a name, scopes and sha256:DIGEST; 'holdfast serve token' writes it")
        }
        let (scopes, controlsEffects): (Set<AccessScope>, Bool) = try Self.scopes(
            named: words[1].split(separator: ",").map(String.init))
        let limits: TokenLimits = try TokenLimits(words: words.dropFirst(3).filter { !$0.hasPrefix(Self.expiresWord) })
        let expiry: WallTime? = try Self.expiry(in: words.dropFirst(3))
        if words[2] == "person" {
            self = try .person(words[0], scopes, limits: limits)
            expires = expiry
            self.controlsEffects = controlsEffects
            return
        }
        let digest: String = words[2].drop { $0 != ":" }.dropFirst().lowercased()
        guard digest.utf8.count == 64, digest.allSatisfy(\.isHexDigit) else {
            throw .badToken("the digest of \(words[0].prefix(64)) does not have 64 hexadecimal digits")
        }
        let proof: Proof = words[2].hasPrefix("proxy:") ? .proxy(digest) : .secret(digest)
        try self.init(name: words[0], scopes: scopes, limits: limits, proof: proof)
        expires = expiry
        self.controlsEffects = controlsEffects
    }

    package static func scopes(named names: [String]) throws(GatewayError) -> (Set<AccessScope>, controlsEffects: Bool)
    {
        if let unknown = names.first(where: { !scopeNames.contains($0) }) {
            throw .badToken("\(unknown.prefix(64)) is not a scope; there are \(scopeNames.joined(separator: ", "))")
        }
        if names.contains(effectsScope), !names.contains(AccessScope.read.rawValue) {
            throw .badToken("the scope \(effectsScope) needs the scope read too")
        }
        return (Set(names.compactMap(AccessScope.init(rawValue:))), names.contains(effectsScope))
    }

    /// The earliest one, if a line has several.
    private static func expiry(in words: ArraySlice<String>) throws(GatewayError) -> WallTime? {
        try words.filter { $0.hasPrefix(expiresWord) }.map { word throws(GatewayError) in
            guard let time = WallTime(rfc3339: String(word.dropFirst(expiresWord.count))) else {
                throw .badToken("write an expiry as \(expiresWord)2027-01-31 or \(expiresWord)2027-01-31T12:00:00Z")
            }
            return time
        }.min()
    }

    static func digest(of secret: String) -> String { SHA256.hex(of: secret.utf8) }

    static func isName(_ name: String) -> Bool {
        (1...64).contains(name.utf8.count)
            && name.unicodeScalars.allSatisfy { scalar in
                scalar.isASCII && (scalar.properties.isAlphabetic || ("0"..."9").contains(scalar))
                    || "_.@+-".unicodeScalars.contains(scalar)
            }
    }
}
