import Foundation
import HoldfastRedis
import HoldfastRuntime
import NIOSSL

/// What a file with certificates or a key held when it was read: PEM as editors save it, or DER, which Windows exports.
struct TLSFile: Sendable, Equatable {
    private let path: String
    /// What the file is for, in errors.
    private let purpose: String
    private var bytes: [UInt8] = []

    /// - Parameter known: The last content. It stays if the file is gone, because programs delete temporary keys.
    init(_ path: String, as purpose: String, known: TLSFile?) throws(RedisError) {
        self.path = path
        self.purpose = purpose
        guard let data = FileManager.default.contents(atPath: path) else {
            guard let known else { throw refusal("it cannot be opened, or is no regular file") }
            bytes = known.bytes
            return
        }
        bytes = (try? String(given: data)).map { Array($0.utf8) } ?? Array(data)
        guard !bytes.isEmpty else { throw refusal("it is empty") }
    }

    func certificates() throws(RedisError) -> [NIOSSLCertificate] {
        do {
            return isPEM
                ? try NIOSSLCertificate.fromPEMBytes(bytes) : [try NIOSSLCertificate(bytes: bytes, format: .der)]
        } catch { throw malformed }
    }

    func privateKey() throws(RedisError) -> NIOSSLPrivateKey {
        do { return try NIOSSLPrivateKey(bytes: bytes, format: isPEM ? .pem : .der) } catch { throw malformed }
    }

    private var isPEM: Bool { bytes.contains(Array("-----BEGIN".utf8)) }

    private var malformed: RedisError {
        refusal("it must be complete PEM or DER, without a pass phrase, and a key must be plain RSA, ECDSA or Ed25519")
    }

    private func refusal(_ reason: String) -> RedisError {
        RedisError(.invalidConfiguration, .notSent, "\(path) cannot be read as \(purpose): \(reason)")
    }
}
