import Foundation

/// `amqp://user:password@host:port/virtual-host`, or `amqps://…` with TLS, as Celery reads it. The files of ``TLSFiles``
/// may follow.
struct RabbitAddress: Sendable, Hashable {
    var host: String
    var port: Int
    /// Nil without TLS.
    var tls: TLSFiles?
    var user: String
    var password: String
    var virtualHost: String

    static let schemes = ["amqp", "amqps", "pyamqp"]

    init(url: String) throws(CeleryError) {
        func refuse(_ problem: String) -> CeleryError {
            .invalid("the URL of RabbitMQ is wrong: \(problem); write amqp://user:password@host:5672/virtual-host")
        }
        guard !url.contains(";") else { throw refuse("it names several servers") }
        // A password with an unencoded / ends the host early, and what follows is secret.
        let authority = url.firstRange(of: "://").map { url[$0.upperBound...].prefix { $0 != "/" } } ?? ""
        guard !url.contains("@") || authority.contains("@") else {
            throw refuse("there is an @ after the host (percent-encode @ : / ? # % in user and password)")
        }
        guard let parts = URLComponents(string: url), let scheme = parts.scheme?.lowercased(),
            Self.schemes.contains(scheme)
        else { throw refuse("it cannot be read (percent-encode @ : / ? # % in user and password)") }
        guard let host = parts.host, !host.isEmpty else { throw refuse("the host is missing") }
        self.host = host.hasPrefix("[") ? String(host.dropFirst().dropLast()) : host
        let isSecure = scheme == "amqps"
        port = parts.port ?? (isSecure ? 5671 : 5672)
        guard (1...65535).contains(port) else { throw refuse("the port is not in 1...65535") }
        user = parts.user.flatMap { $0.isEmpty ? nil : $0 } ?? "guest"
        password = parts.password.flatMap { $0.isEmpty ? nil : $0 } ?? "guest"
        // The first slash is the URL's, so // means the virtual host /.
        let path = String(parts.path.dropFirst())
        virtualHost = path.isEmpty ? "/" : path
        if isSecure {
            var url = url
            tls = try TLSFiles(takenFrom: &url)
        }
        guard ![self.host, user, password, virtualHost].contains(where: { $0.utf8.contains(0) }) else {
            throw refuse("it contains a zero byte")
        }
    }

    /// For messages.
    var server: String { "RabbitMQ at \(host):\(port)" }
}
