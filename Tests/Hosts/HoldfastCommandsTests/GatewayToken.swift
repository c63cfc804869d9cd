import HoldfastHTTP

/// The token of a `holdfast serve` that a test starts without a token file.
enum GatewayToken {
    private static let secret = "the-token-of-these-tests"

    static let variables = ["HOLDFAST_GATEWAY_TOKEN": secret]
    static let headers: HTTPHeaders = ["Authorization": "Bearer \(secret)"]
}
