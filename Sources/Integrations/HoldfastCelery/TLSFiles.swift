import Foundation
import HoldfastRedis
import HoldfastRedisTLS

/// The TLS files that a URL names in Celery's way: `rediss://host?ssl_cert_reqs=CERT_REQUIRED&ssl_ca_certs=/ca.pem`.
struct TLSFiles: Sendable, Hashable {
    /// The authorities that sign the server's certificate. Nil means those that the system trusts.
    var authorities: String?
    /// The certificate of this client, and its key.
    var certificate: String?
    var key: String?

    /// Takes the files out of a URL.
    /// - Throws: `CeleryError.invalid`
    init(takenFrom url: inout String) throws(CeleryError) {
        guard var parts = URLComponents(string: url), let items = parts.queryItems else { return }
        for item in items where ["ssl_cert_reqs", "ssl_check_hostname"].contains(item.name) {
            if let problem = RedisConfiguration.refusal(ofCheck: item.name, item.value ?? "") {
                throw .invalid(problem)
            }
        }
        let names = ["ssl_ca_certs", "ssl_certfile", "ssl_keyfile"]
        let files = Dictionary(items.map { ($0.name, $0.value ?? "") }) { _, last in last }
        (authorities, certificate, key) = (files[names[0]], files[names[1]], files[names[2]])
        if (certificate == nil) != (key == nil) { throw .invalid("ssl_certfile and ssl_keyfile belong together") }
        for name in names {
            guard let file = files[name] else { continue }
            guard FileManager.default.isReadableFile(atPath: file) else {
                throw .invalid("\(name): the file \(file) cannot be read")
            }
        }
        // As they were written: what else a URL contains keeps its encoding.
        let others = (parts.percentEncodedQueryItems ?? []).filter { !names.contains($0.name) }
        parts.percentEncodedQueryItems = others.isEmpty ? nil : others
        url = parts.string ?? url
    }

    var redis: RedisTLS {
        var tls = RedisTLS()
        if let authorities { tls.trust = .authorities(file: authorities) }
        if let certificate, let key { tls.identity = .init(certificateFile: certificate, keyFile: key) }
        return tls
    }
}
