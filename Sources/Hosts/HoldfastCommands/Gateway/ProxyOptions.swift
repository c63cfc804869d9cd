import ArgumentParser
import HoldfastGateway

/// What `holdfast serve` must know about the proxy before it, and about the sites that use it.
struct ProxyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The path under which a proxy offers the server, such as /holdfast.", valueName: "prefix"))
    var basePath: String?

    @Option(
        help: ArgumentHelp(
            "The header in which a proxy names the person who has signed in. See 'holdfast help serve token'.",
            valueName: "name"))
    var userHeader: String = GatewayConfiguration().userHeader

    @Option(
        help: ArgumentHelp(
            "A site whose pages may use /v1 and /mcp (CORS), such as https://shop.example. May be repeated.",
            valueName: "url"))
    var allowOrigin: [String] = []

    func validate() throws {
        if let basePath, basePath.wholeMatch(of: /(\/[A-Za-z0-9_\-][A-Za-z0-9_.\-]*)*\/?/) == nil {
            throw ValidationError("--base-path takes a path such as /holdfast, of letters, digits and _ . -")
        }
        if userHeader.wholeMatch(of: /[A-Za-z0-9_\-]+/) == nil {
            throw ValidationError("--user-header takes the name of a header, such as X-Forwarded-User.")
        }
        if let wrong = allowOrigin.first(where: { $0.wholeMatch(of: /https?:\/\/[^\/*\s]+\/?/) == nil }) {
            throw ValidationError(
                "--allow-origin takes one site without a path, such as https://shop.example, not \(wrong).")
        }
    }

    func apply(to configuration: inout GatewayConfiguration) {
        configuration.basePath = basePath ?? ""
        configuration.userHeader = userHeader
        configuration.allowedOrigins = allowOrigin
    }
}
