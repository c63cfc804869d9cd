import HoldfastRedis
import NIOSSL
import Synchronization

/// Gives each new connection a context with the present content of the TLS files.
///
/// A context is made only when that content has changed, because loading the system's authorities is too slow for each
/// connection. Times of modification would miss a file that is written twice within one tick of the clock.
final class TLSContextCache: Sendable {
    private struct Files: Equatable {
        var authorities: TLSFile?
        var certificate: TLSFile?
        var key: TLSFile?
    }

    private let settings: RedisTLS
    private let last: Mutex<(files: Files, context: Result<NIOSSLContext, RedisError>)?> = Mutex(nil)

    init(_ settings: RedisTLS) { self.settings = settings }

    /// - Throws: `RedisError` with `invalidConfiguration`. The message names the file.
    func current() throws(RedisError) -> NIOSSLContext {
        let files = try read()
        let context = last.withLock { last -> Result<NIOSSLContext, RedisError> in
            if let last, last.files == files { return last.context }
            let context = Result { () throws(RedisError) -> NIOSSLContext in try makeContext(files) }
            last = (files, context)
            return context
        }
        return try context.get()
    }

    private func read() throws(RedisError) -> Files {
        var files = Files()
        let known = last.withLock { $0?.files }
        if case .authorities(let path) = settings.trust {
            files.authorities = try TLSFile(path, as: "certificates of authorities", known: known?.authorities)
        }
        if let identity = settings.identity {
            files.certificate = try TLSFile(
                identity.certificateFile, as: "the client's certificate", known: known?.certificate)
            files.key = try TLSFile(identity.keyFile, as: "the client's key", known: known?.key)
        }
        return files
    }

    private func makeContext(_ files: Files) throws(RedisError) -> NIOSSLContext {
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.minimumTLSVersion = .tlsv12
        // BoringSSL's own lists, and the keys that it leaves out: P-521 and Ed25519.
        tls.curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
        tls.verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha384,
            .rsaPkcs1Sha384, .rsaPssRsaeSha512, .rsaPkcs1Sha512, .rsaPkcs1Sha1, .ecdsaSecp521R1Sha512, .ed25519,
        ]
        if settings.trust == .dangerouslyTrustAnyServer { tls.certificateVerification = .none }
        if let authorities = files.authorities { tls.trustRoots = .certificates(try authorities.certificates()) }
        if let certificate = files.certificate, let key = files.key {
            tls.certificateChain = try certificate.certificates().map { .certificate($0) }
            tls.privateKey = .privateKey(try key.privateKey())
        }
        do {
            return try NIOSSLContext(configuration: tls)
        } catch {
            let problem = TLSFailure.sentence(for: error)
            let advice = settings.identity.map { "; check \($0.certificateFile) and \($0.keyFile)" } ?? ""
            throw RedisError(.invalidConfiguration, .notSent, "the TLS settings are not usable: \(problem)\(advice)")
        }
    }
}
