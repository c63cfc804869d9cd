import Glibc

/// The certificate authorities that this machine trusts. A packaged program also runs on other distributions than the
/// one that it was built on, so it looks for them at run time.
package enum SystemCertificates {
    /// Their PEM file; nil if there is none.
    package static let file: String? = find(named: getenv("SSL_CERT_FILE").map { String(cString: $0) })

    /// Debian and Arch; Red Hat, Fedora and Amazon Linux, in two places; SUSE; others.
    private static let usualFiles: [String] = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
    ]

    /// Like OpenSSL, this passes over a named file that cannot be read.
    static func find(named: String?, among files: [String] = usualFiles) -> String? {
        ([named ?? ""] + files).first { access($0, R_OK) == 0 }
    }
}
