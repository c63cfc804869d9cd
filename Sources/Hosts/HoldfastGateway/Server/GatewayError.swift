/// Why a gateway does not start.
public enum GatewayError: Error, Sendable, Hashable {
    /// Other machines can reach the address, and there are no tokens.
    case unprotected(host: String)
    /// A token or a token file cannot be used.
    case badToken(String)
}

extension GatewayError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unprotected(let host):
            "other machines can reach \(host), so this server needs tokens: create one with "
                + "'holdfast serve token NAME --file FILE' and give --tokens FILE, or listen on 127.0.0.1"
        case .badToken(let sentence): sentence
        }
    }
}
