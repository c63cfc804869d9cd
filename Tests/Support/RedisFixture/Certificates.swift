import Foundation
import HoldfastProcess

/// Certificates in a directory, each as `NAME.pem` with `NAME.key`.
public enum Certificates {
    /// Makes the authorities `ca` and `stranger`. `ca` signs `server` and `client`, for `localhost` and 127.0.0.1;
    /// `named`, for `localhost` alone; and `elsewhere`, for another host.
    ///
    /// - Parameter kind: The keys, as `openssl req -newkey` takes them.
    public static func make(
        in directory: String, kind: [String] = ["ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"]
    ) async throws {
        try Data("subjectAltName=DNS:localhost,IP:127.0.0.1\n".utf8).write(to: URL(filePath: directory + "/names"))
        try Data("subjectAltName=DNS:elsewhere.example\n".utf8).write(to: URL(filePath: directory + "/other-names"))
        try Data("subjectAltName=DNS:localhost\n".utf8).write(to: URL(filePath: directory + "/one-name"))
        let key = ["-nodes", "-newkey"] + kind
        for authority in ["ca", "stranger"] {
            try await openssl(
                [
                    "req", "-x509", "-days", "2", "-subj", "/CN=\(authority)", "-keyout", "\(authority).key", "-out",
                    "\(authority).pem",
                ]
                    + key, in: directory)
        }
        let leaves = [("server", "names"), ("client", "names"), ("named", "one-name"), ("elsewhere", "other-names")]
        for (name, names) in leaves {
            try await openssl(
                ["req", "-new", "-subj", "/CN=\(name)", "-keyout", "\(name).key", "-out", "\(name).csr"] + key,
                in: directory)
            try await openssl(
                [
                    "x509", "-req", "-days", "2", "-in", "\(name).csr", "-CA", "ca.pem", "-CAkey", "ca.key",
                    "-CAcreateserial", "-extfile", names, "-out", "\(name).pem",
                ], in: directory)
        }
    }

    /// The arguments of a redis-server that uses them.
    public static func redisArguments(
        _ certificate: String = "server", clients: Bool = false, in directory: String
    ) -> [String] {
        [
            "--tls-cert-file", "\(directory)/\(certificate).pem", "--tls-key-file", "\(directory)/\(certificate).key",
            "--tls-ca-cert-file", directory + "/ca.pem", "--tls-auth-clients", clients ? "yes" : "no",
        ]
    }

    private static func openssl(_ arguments: [String], in directory: String) async throws {
        var command = Command("openssl", arguments)
        command.directory = directory
        command.output = .null
        command.error = .null
        let status = await (try ChildProcess.start(command)).wait()
        guard status.isSuccess else { throw FixtureError(description: "openssl \(arguments): \(status)") }
    }
}
